#if Configuration
import ArgumentParser
package import Shoal
import ShoalCore

/// The value of `--role`.
package enum RoleOption: String, ExpressibleByArgument, CaseIterable {
  case member
  case observer
  case server
  case worker

  package init?(argument: String) { self.init(rawValue: argument.lowercased()) }

  var role: MemberRole {
    switch self {
    case .member, .server, .worker: .member
    case .observer: .observer
    }
  }

  var quorumRole: QuorumRole? { QuorumRole(rawValue: rawValue) }
}

/// The value of `--preset`.
package enum PresetOption: String, ExpressibleByArgument, CaseIterable {
  case local
  case lan
  case wan

  package init?(argument: String) { self.init(rawValue: argument.lowercased()) }

  var preset: MeshConfiguration.Preset {
    switch self {
    case .local: .local
    case .lan: .lan
    case .wan: .wan
    }
  }
}

/// The value of `--transport`.
package enum TransportOption: String, ExpressibleByArgument, CaseIterable {
  case sockets
  case tcp

  package init?(argument: String) { self.init(rawValue: argument.lowercased()) }

  var transport: any Transport {
    switch self {
    case .sockets: .sockets
    case .tcp: .tcp
    }
  }
}

/// The value of `--suspicion`.
package enum SuspicionOption: String, ExpressibleByArgument, CaseIterable {
  case lifeguard
  case phi

  package init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}

/// The value of `--policy`.
package struct CoordinatorPolicyOption: ExpressibleByArgument {
  package let policy: CoordinatorPolicy

  init(policy: CoordinatorPolicy) { self.policy = policy }

  package init?(argument: String) {
    guard let policy = CoordinatorPolicy(parsing: argument) else { return nil }
    self.policy = policy
  }

  package var defaultValueDescription: String { policy.name }
}

/// The value of `--tag`: the part before the first `=` is the name.
package struct TagOption: ExpressibleByArgument {
  package let name: String
  package let value: String

  package init?(argument: String) {
    guard let equals = argument.firstIndex(of: "="), equals != argument.startIndex else { return nil }
    name = String(argument[..<equals])
    value = String(argument[argument.index(after: equals)...])
  }
}

/// The value of `--identities`.
package enum CertificateModeOption: String, CaseIterable, ExpressibleByArgument {
  case require, accept
}
#endif
