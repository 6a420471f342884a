#if Tools
import Shoal

/// The replicas that must acknowledge a write, as the HTTP API and the command line name them.
package enum WriteAckLevelName: String, CaseIterable, Sendable {
  case all
  case majority
  case owner

  var confirmation: ByteStore.Confirmation {
    switch self {
    case .all: .allCopies
    case .majority: .majority
    case .owner: .owner
    }
  }
}
#endif
