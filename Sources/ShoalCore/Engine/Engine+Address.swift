/// Finds this member's address when none was configured. It starts as a guess, becomes the address that others see, and
/// follows changes of the machine's address.
extension Engine {
  /// Learns this member's own address from the connection that a newcomer has made to it. The learned address replaces
  /// only a loopback address, or a guess while there is no other member.
  mutating func reached(at local: Endpoint) {
    guard context.followsSeenAddress, context.phase == .admitted, !local.isLoopback,
      context.members.me.endpoint.isLoopback || context.members.livingCount == 1
    else { return }
    setEndpoint(local.with(port: context.members.me.endpoint.port))
  }

  /// Changes this member's address, and tells all members.
  mutating func setEndpoint(_ endpoint: Endpoint) {
    guard endpoint != context.members.me.endpoint, endpoint.canBeMembers else { return }
    context.publish(
      context.members.me.with(incarnation: context.members.me.incarnation + 1, endpoint: endpoint))
  }

  /// Asks the driver for the machine's address when the address that this member advertises may be wrong. Called once
  /// in each probe period. The address may be wrong if no member was heard for a while, if datagrams arrive only over
  /// TCP, or if it is a loopback address and other members have other ones.
  mutating func watchAddress() {
    guard context.followsSeenAddress else { return }
    let isInDoubt = detector.isQuiet(in: context) || !context.tunnels.isEmpty
    guard isInDoubt || context.members.me.endpoint.isLoopback, let peer = context.members.randomLiving(&context.random),
      let endpoint = context.members.endpoint(peer),
      isInDoubt || !endpoint.isLoopback
    else { return }
    context.outbox.addressQuery = endpoint
  }
}
