/// A queue in an array. Taking the first element costs the same, whatever the number of elements behind it.
package struct Fifo<Element> {
  private var elements: [Element] = []
  private var head = 0

  /// Capacity that an empty queue keeps; the rest is freed. Also the number of removed elements from which on the
  /// remaining ones may move to the front of the array.
  private static var keptCapacity: Int { 64 }

  package init() {}

  package var count: Int { elements.count - head }
  package var isEmpty: Bool { head == elements.count }
  package var first: Element? { isEmpty ? nil : elements[head] }

  /// - Parameter position: the place of an element in the queue; 0 is the first.
  package subscript(position: Int) -> Element { elements[head + position] }

  package mutating func append(_ element: Element) { elements.append(element) }

  package mutating func popFirst() -> Element? {
    guard let first else { return nil }
    head += 1
    if head == elements.count {
      elements.removeAll(keepingCapacity: elements.capacity <= Self.keptCapacity)
      head = 0
    } else if head > Self.keptCapacity, head * 3 > elements.count {
      elements.removeFirst(head)
      head = 0
    }
    return first
  }

  package func forEach(_ body: (Element) -> Void) { elements[head...].forEach(body) }

  package mutating func removeAll(where isRemoved: (Element) -> Bool) {
    elements.removeFirst(head)
    head = 0
    elements.removeAll(where: isRemoved)
  }
}

extension Fifo: Sendable where Element: Sendable {}
