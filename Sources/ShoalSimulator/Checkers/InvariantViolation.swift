/// A broken rule that a checker has found, and a sentence about the node. Reports print the sentence behind the node's
/// name.
package struct InvariantViolation: Hashable, Sendable {
  package let invariant: Invariant
  package let sentence: String
}
