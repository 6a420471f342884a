#if Configuration
import ArgumentParser
package import Shoal

/// The value of `--shared-home`: `bound:REGION` or `preferred:REGION`.
package struct HomeRegionOption: ExpressibleByArgument {
  package let home: StoreHome

  package init?(argument: String) {
    guard let match = argument.wholeMatch(of: /(bound|preferred):([^\s,]+)/) else { return nil }
    home = match.1 == "bound" ? .bound(to: String(match.2)) : .preferred(String(match.2))
  }
}

/// The value of `--store-home`: `STORE=bound:REGION` or `STORE=preferred:REGION`.
package struct StoreHomeRegionOption: ExpressibleByArgument {
  package let store: String
  package let home: StoreHome

  package init?(argument: String) {
    guard let pair = TagOption(argument: argument), let home = HomeRegionOption(argument: pair.value)?.home else {
      return nil
    }
    (store, self.home) = (pair.name, home)
  }
}
#endif
