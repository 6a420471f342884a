import Shoal

/// The members that must have a change before it returns, as the control API and the command line name them.
package enum ConfirmationName: String, CaseIterable, Sendable {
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
