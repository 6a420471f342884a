extension CoordinatorPolicy {
  /// Reads a policy as options give it: `oldest`, `highestID`, `lowestID` or `rendezvous=KEY`, in any case.
  package init?(parsing text: String) {
    let prefix = "rendezvous="
    switch text.lowercased() {
    case "oldest": self = .oldest
    case "highestid": self = .highestID
    case "lowestid": self = .lowestID
    default:
      guard text.lowercased().hasPrefix(prefix), text.utf8.count > prefix.utf8.count else { return nil }
      self = .rendezvous(key: String(text.dropFirst(prefix.count)))
    }
  }
}
