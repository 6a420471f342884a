/// The data of the interactive pictures on a page. `page.js` draws those that are present. Times are in seconds.
package struct InteractiveChartData: Encodable, Sendable {
  package var tree: Tree?
  package var matrix: Matrix?
  package var traffic: Traffic?

  package init(tree: Tree? = nil, matrix: Matrix? = nil, traffic: Traffic? = nil) {
    self.tree = tree
    self.matrix = matrix
    self.traffic = traffic
  }

  /// How one update went from member to member.
  package struct Tree: Encodable, Sendable {
    /// A member that has learned the update.
    package struct Member: Encodable, Sendable {
      let name: String
      let time: Double
      /// The index of the member that told this one; nil where the update began, or the teller is not in the picture.
      let teller: Int?
      /// How the update came, as in "from node-3, by gossip".
      let way: String
      /// Whether the update began at this member.
      let isOrigin: Bool
      /// Whether the update came in a retransmission.
      let isRetransmission: Bool

      package init(
        name: String, time: Double, teller: Int?, way: String, isOrigin: Bool = false, isRetransmission: Bool = false
      ) {
        self.name = name
        self.time = time.inTenthsOfMicroseconds
        self.teller = teller
        self.way = way
        self.isOrigin = isOrigin
        self.isRetransmission = isRetransmission
      }
    }

    /// A packet with the update that told its receiver nothing: it was lost, or came too late.
    package struct Packet: Encodable, Sendable {
      let from: Int
      let to: Int
      let sent: Double
      /// Nil for a lost packet.
      let arrived: Double?
      let isRetransmission: Bool

      package init(from: Int, to: Int, sent: Double, arrived: Double?, isRetransmission: Bool) {
        self.from = from
        self.to = to
        self.sent = sent.inTenthsOfMicroseconds
        self.arrived = arrived?.inTenthsOfMicroseconds
        self.isRetransmission = isRetransmission
      }
    }

    let caption: String
    let members: [Member]
    /// Nil where only first arrivals are known.
    let packets: [Packet]?

    package init(caption: String, members: [Member], packets: [Packet]?) {
      self.caption = caption
      self.members = members
      self.packets = packets
    }
  }

  /// What each member believes of each other one, at some moments.
  package struct Matrix: Encodable, Sendable {
    package struct Frame: Encodable, Sendable {
      package let time: Double
      /// The share of the running members whose lists hold exactly the running members, from 0 to 1.
      package let correct: Double
      /// The cells that differ from the frame before, row by row. Each number is 32 times the distance to the last
      /// changed cell, plus 4 times the cell's state, plus 0 to 3 for the share of a group that is in this state.
      let changes: [Int]

      package init(time: Double, correct: Double, changes: [Int]) {
        self.time = time.inTenthsOfMicroseconds
        self.correct = correct
        self.changes = changes
      }
    }

    /// The names of the members or groups, for rows and columns alike.
    let labels: [String]
    /// The largest number of members in a row.
    let groupSize: Int
    package let frames: [Frame]
    /// The index of the frame that is shown first.
    let first: Int
    /// The time of day of the first frame, in seconds since 1970. With it, the page shows clock times and judges no list.
    package var clockOffset: Double?

    package init(labels: [String], groupSize: Int, frames: [Frame], first: Int) {
      self.labels = labels
      self.groupSize = groupSize
      self.frames = frames
      self.first = first
    }
  }

  /// Bytes per member and second, in intervals of equal length.
  package struct Traffic: Encodable, Sendable {
    let interval: Double
    let kinds: [String]
    /// For each interval, a rate for each kind of packet.
    let rates: [[Int]]

    package init(interval: Double, kinds: [String], rates: [[Int]]) {
      self.interval = interval
      self.kinds = kinds
      self.rates = rates
    }
  }
}

extension Double {
  /// A time in seconds, rounded so that it takes few digits.
  fileprivate var inTenthsOfMicroseconds: Double { (self * 1e7).rounded() / 1e7 }
}
