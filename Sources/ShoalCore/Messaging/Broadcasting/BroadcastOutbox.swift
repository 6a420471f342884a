/// Actions that the broadcaster wants done, and its events. The node empties the outbox after every call.
package struct BroadcastOutbox {
  package enum Action: Sendable {
    /// Send a message through the messenger. If it is not accepted, call `refused`.
    case send(Message, to: NodeID, lane: MessageLane)
    /// Tell the messenger that a message was taken over or dropped, so that its sender may send more.
    case consumed(cost: Int, from: MessengerEvent.Origin)
    /// Find out which members are living, and pass them to `membersKnown`.
    case askForMembers
  }

  package internal(set) var actions: [Action] = []
  package internal(set) var events: [PubSubEvent] = []

  package init() {}

  package var isEmpty: Bool { actions.isEmpty && events.isEmpty }

  package mutating func takeAll() -> (actions: [Action], events: [PubSubEvent]) {
    defer {
      actions = []
      events = []
    }
    return (actions, events)
  }
}
