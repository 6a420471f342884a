#if Tools
import Hummingbird
import Shoal
import ShoalCore

/// Chooses a member for a proxy or another program, as `Mesh.pick` does. The agent may choose itself, because its client
/// is not the member. The answer is also in headers, since proxies such as nginx read only those.
struct PickMemberRoute: Sendable {
  let mesh: Mesh
  let members: EncodedMembers

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/pick") { request, _ in try answer(to: request).response }
  }

  func answer(to request: some QuerySource) throws -> ReadyAnswer {
    let query = try QueryParameters(of: request, flags: ["trusted", "pool"], texts: ["rule", "key"], lists: ["tag"])
    let key = query.text("rule") == "consistent" ? query.text("key") : nil
    let (rule, tags) = (key == nil ? try Self.rule(in: query) : .weighted, try query.pairs("tag"))
    try mesh.requireJoined()
    let required = Dictionary(tags.map { ($0.key, $0.value) }) { $1 }
    let isDoubtful = mesh.isViewDoubtful
    let pool = query.flag("pool") ? mesh.pool(tagged: required) : nil
    let chosen: Member?
    if let pool {
      chosen = key.map(pool.owner) ?? mesh.pick(rule, in: pool)
    } else if isDoubtful, query.flag("trusted") {
      chosen = mesh.pickTrusted(rule, forKey: key, tagged: required)
    } else {
      chosen = key.map { mesh.pick(forKey: $0, tagged: required) } ?? mesh.pick(rule, tagged: required, excluding: nil)
    }
    guard tags.allSatisfy({ required[$0.key] == $0.value }), let member = chosen else {
      let wanted = tags.map { "\($0.key)=\($0.value)" }.joined(separator: " and ")
      let doubt = isDoubtful ? " The member list is doubtful: no other member confirms its failures." : ""
      throw AdminFailure(.unavailable, "No member\(tags.isEmpty ? "" : " with \(wanted)") is available.\(doubt)")
    }
    var answer = try members.entry(of: member).pick
    if isDoubtful { answer.add("Shoal-Doubtful", "true") }
    if pool?.isHeld == true { answer.add("Shoal-Held", "true") }
    return answer
  }

  /// There is no round robin: clients that ask for different tags would disturb each other's turns.
  private static func rule(in query: QueryParameters) throws(AdminFailure) -> PickRule {
    switch (query.text("rule"), query.text("key")) {
    case (nil, let key?): .hash(key)
    case (nil, nil), ("weighted", nil): .weighted
    case ("nearest", nil): .nearest
    default:
      throw AdminFailure(
        .invalid, "Give rule=weighted, rule=nearest, rule=consistent with a key, or a key without a rule.")
    }
  }
}
#endif
