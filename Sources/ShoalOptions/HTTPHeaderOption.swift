#if Configuration
import ArgumentParser
import Shoal

/// The value of an option for HTTP headers: `NAME=VALUE`, or `NAME: VALUE`. Commands report a wrong value without showing
/// it, since it may be a secret.
package struct HTTPHeaderOption: ExpressibleByArgument {
  package let name: String
  package let value: String
  package let isValid: Bool

  package init(argument: String) {
    name = String(argument.prefix { $0 != "=" && $0 != ":" })
    value = String(argument.dropFirst(name.count + 1).drop { $0 == " " })
    isValid = name != argument && SeedDiscoveryHTTPClient.isHeader(name, value)
  }
}
#endif
