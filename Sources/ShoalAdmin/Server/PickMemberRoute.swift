#if Tools
import HTTPTypes
import Hummingbird
import Shoal
import ShoalCore

/// Chooses a member for a proxy or another program, as `Mesh.pick` does. The agent may choose itself, because its client
/// is not the member. The answer is also in headers, since proxies such as nginx read only those.
struct PickMemberRoute: Sendable {
  let mesh: Mesh

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/pick") { request, _ in
      let query = try QueryParameters(of: request, flags: ["trusted", "pool"], texts: ["rule", "key"], lists: ["tag"])
      let key = query.text("rule") == "consistent" ? query.text("key") : nil
      let (rule, tags) = (key == nil ? try Self.rule(in: query) : .weighted, try query.pairs("tag"))
      try mesh.requireJoined()
      let required = Dictionary(tags.map { ($0.key, $0.value) }) { $1 }
      let isDoubtful = mesh.isViewDoubtful
      let pool = query.flag("pool") ? mesh.pool(tagged: required) : nil
      let chosen: Member?
      if let pool {
        chosen = key.map(pool.owner) ?? mesh.pick(rule, from: pool.members)
      } else if isDoubtful, query.flag("trusted") {
        chosen = mesh.pickTrusted(rule, forKey: key, tagged: required)
      } else {
        chosen =
          key.map { mesh.pick(forKey: $0, tagged: required) } ?? mesh.pick(rule, tagged: required, excluding: nil)
      }
      guard tags.allSatisfy({ required[$0.key] == $0.value }), let member = chosen else {
        let wanted = tags.map { "\($0.key)=\($0.value)" }.joined(separator: " and ")
        let doubt = isDoubtful ? " The member list is doubtful: no other member confirms its failures." : ""
        throw AdminFailure(.unavailable, "No member\(tags.isEmpty ? "" : " with \(wanted)") is available.\(doubt)")
      }
      var response = try AdminRoutes.answer(MemberReport(member, myself: mesh.id))
      let headers = [
        ("Shoal-Member", member.name), ("Shoal-Address", "\(member.endpoint)"),
        ("Shoal-Service", member.tags["service"]), ("Shoal-Doubtful", isDoubtful ? "true" : nil),
        ("Shoal-Held", pool?.isHeld == true ? "true" : nil),
      ]
      for (name, value) in headers { if let name = HTTPField.Name(name) { response.headers[name] = value } }
      return response
    }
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
