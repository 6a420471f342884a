#if canImport(FoundationEssentials)
public import FoundationEssentials
#else
public import Foundation
#endif

// Without these extensions, `localizedDescription` shows a generic text instead of the error's own message.

extension MeshError: LocalizedError {
  /// What was wrong, which value caused it, and what to do, in a sentence for people.
  public var errorDescription: String? { message }
}

extension MessageError: LocalizedError {
  /// What was wrong and what to do, in a sentence for people.
  public var errorDescription: String? { message }
}
