#if Tools
import ShoalAdmin
import ShoalCore

extension MonitorModel {
  /// What a pressed key asks of the monitor, if it asks for more than a change of the display.
  enum Request: Sendable {
    case quit
    /// Asks the agent how a member came to its status.
    case explain(String)
    /// Drains a member, or ends its drain.
    case drain(String, drains: Bool)
  }

  mutating func press(_ key: TerminalKeyPress) -> Request? {
    arrange()
    notice = nil
    guard key != .interrupt else { return .quit }
    switch mode {
    case .members: return pressAmongMembers(key)
    case .typingFilter: editFilter(key)
    case .question(let member, let drains):
      mode = .members
      if key == .character("y") || key == .character("Y") { return .drain(member, drains: drains) }
    case .page(let page, let top): return press(key, on: page, top: top)
    }
    return nil
  }

  /// Shows how a member came to its status, unless the operator has left that page.
  mutating func show(_ text: [String], of member: String) {
    guard case .page(.why(member, _), let top) = mode else { return }
    mode = .page(.why(member: member, text: text), top: top)
  }

  // MARK: Keys in the list of members

  private mutating func pressAmongMembers(_ key: TerminalKeyPress) -> Request? {
    switch key {
    case .character("q"): return .quit
    case .character("/"): mode = .typingFilter
    case .character("?"): mode = .page(.help, top: 0)
    case .character("v"): mode = .page(.verdict, top: 0)
    case .character("e"): mode = .page(.events, top: .max)
    case .character("d"): askToDrain()
    case .escape: (filter, chosen) = ("", nil)
    case .enter:
      guard let member = chosenMember?.member.name else { return nil }
      mode = .page(.why(member: member, text: nil), top: 0)
      return .explain(member)
    default: move(key)
    }
    return nil
  }

  private mutating func askToDrain() {
    guard let member = chosenMember?.member else { return }
    if member.status.isLiving {
      mode = .question(member: member.name, drains: !member.isDrained)
    } else {
      notice = "\(member.name) is dead. Only live members can be drained."
    }
  }

  var chosenMember: Process? { members.isEmpty ? nil : members[chosenPlace] }

  /// The index of the chosen member in `members`; 0 if it is not shown.
  var chosenPlace: Int { members.firstIndex { $0.member.name == chosen } ?? 0 }

  private mutating func move(_ key: TerminalKeyPress) {
    guard !members.isEmpty else { return }
    let place = chosenPlace
    let next =
      switch key {
      case .down, .character("j"): place + 1
      case .up, .character("k"): place - 1
      case .right, .character("l"): place + step(from: place)
      case .left, .character("h"): place - step(from: place)
      case .pageDown, .character(" "): place + size.rows / 2
      case .pageUp: place - size.rows / 2
      case .home, .character("g"): 0
      case .end, .character("G"): members.count - 1
      default: place
      }
    chosen = members[min(max(0, next), members.count - 1)].member.name
  }

  /// The distance in `members` between two neighbours in a row of the grid.
  private func step(from place: Int) -> Int {
    guard members[place].standing == .alive else { return 1 }
    return TerminalMemberGrid(members.filter { $0.standing == .alive }, width: size.columns).rows
  }

  // MARK: Keys while a filter is typed

  /// The longest filter, in characters. Further characters are ignored.
  private static let longestFilter = 64

  private mutating func editFilter(_ key: TerminalKeyPress) {
    switch key {
    case .character(let character): if filter.count < Self.longestFilter { filter.append(character) }
    case .backspace: if filter.popLast() == nil { mode = .members }
    case .enter: mode = .members
    case .escape: (filter, mode) = ("", .members)
    default: move(key)
    }
  }

  // MARK: Keys on a page of text

  private mutating func press(_ key: TerminalKeyPress, on page: Page, top: Int) -> Request? {
    let (last, height) = (max(0, text(of: page).count - pageHeight), pageHeight)
    // The page may have become shorter than `top` since the last key, by a new text or another size of the window.
    let top = min(top, last)
    let next: Int
    switch key {
    case .escape, .character("q"):
      mode = .members
      return nil
    case .enter:
      guard case .why(let member, _) = page else { return nil }
      return .explain(member)
    case .down, .character("j"): next = top + 1
    case .up, .character("k"): next = top - 1
    case .pageDown, .character(" "): next = top + height
    case .pageUp: next = top - height
    case .home, .character("g"): next = 0
    case .end, .character("G"): next = last
    default: next = top
    }
    mode = .page(page, top: min(max(0, next), last))
    return nil
  }
}
#endif
