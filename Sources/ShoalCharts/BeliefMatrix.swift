/// What processes have believed of each other over time. Processes appear by their index in `names`.
package struct BeliefRecording {
  package enum Belief: UInt8 { case unknown, alive, suspect, dead, left, updated }

  package enum Change {
    case started(Int32)
    case ended(Int32)
    case believes(Int32, of: Int32, Belief)
  }

  let names: [String]
  /// The processes that run at the beginning, when each holds all others alive.
  let founders: [Int32]
  /// The processes whose beliefs are not known.
  let unrecorded: Set<Int32>
  let changes: [(time: Double, change: Change)]

  /// - Parameter changes: sorted by their times, which are seconds.
  package init(names: [String], founders: [Int32], unrecorded: Set<Int32> = [], changes: [(Double, Change)]) {
    (self.names, self.founders, self.unrecorded, self.changes) = (names, founders, unrecorded, changes)
  }

  package func matrix(length: Double) -> InteractiveChartData.Matrix { BeliefMatrix.picture(of: self, length: length) }
}

/// Replays a recording, and keeps what each member believes of each other one. A member keeps its row and its column
/// when its process restarts.
private struct BeliefMatrix {
  /// Largest cluster whose members get a row each. Larger clusters are shown in about `groups` groups.
  private static let singleLimit = 200
  private static let groups = 100
  /// Number of frames at equal distances in time, and of further frames at equal distances in the list of changes.
  private static let (evenFrames, busyFrames) = (60, 140)
  /// The state of all cells in the row of a member that does not run. Other states are values of `BeliefRecording.Belief`.
  private static let stopped: UInt8 = 6
  /// The state of all cells in the row of a process whose beliefs are not known.
  private static let unrecorded: UInt8 = 7
  private static let stateCount = 8

  private let size: Int
  /// The member of each process, the group of each member, and the names of the groups.
  private let member: [Int]
  private let group: [Int]
  private let labels: [String]
  private let groupSize: Int
  private let unrecorded: Set<Int32>
  private var cells: [UInt8]
  /// The process that each cell is about, since a belief about a newer process replaces that about an older one.
  private var processes: [Int32]
  /// The running process of each member; negative for none.
  private var running: [Int32]
  /// How many cells of each row are wrong about whether their member runs.
  private var mistakes: [Int]
  /// For each pair of groups, the number of cells in each state.
  private var counts: [Int32]
  /// The cells of the picture in its last frame.
  private var shown: [UInt8]

  static func picture(of recording: BeliefRecording, length: Double) -> InteractiveChartData.Matrix {
    let changes = recording.changes
    let busy = changes.isEmpty ? [] : (1...busyFrames).map { changes[($0 * changes.count - 1) / busyFrames].time }
    let times = Set((0...evenFrames).map { length * Double($0) / Double(evenFrames) } + busy).sorted()
    var (matrix, next) = (BeliefMatrix(recording), 0)
    let frames = times.map { time in
      while next < changes.count, changes[next].time <= time {
        matrix.apply(changes[next].change)
        next += 1
      }
      return matrix.frame(at: time)
    }
    // The page opens in the middle of the action.
    let first = busy.isEmpty ? 0 : times.firstIndex(of: busy[busyFrames * 2 / 5]) ?? 0
    return InteractiveChartData.Matrix(labels: matrix.labels, groupSize: matrix.groupSize, frames: frames, first: first)
  }

  private init(_ recording: BeliefRecording) {
    let sides = Self.sides(of: recording)
    let names = sides.flatMap(\.self)
    let places = Dictionary(uniqueKeysWithValues: names.enumerated().map { ($1, $0) })
    size = names.count
    member = recording.names.map { places[$0] ?? 0 }
    let groupSize = size <= Self.singleLimit ? 1 : (size + Self.groups - 1) / Self.groups
    let groups = sides.flatMap { side in
      stride(from: 0, to: side.count, by: groupSize).map { side[$0...].prefix(groupSize) }
    }
    (self.groupSize, unrecorded) = (groupSize, recording.unrecorded)
    group = groups.enumerated().flatMap { place, names in names.map { _ in place } }
    labels = groups.map { "\($0[$0.startIndex])\($0.count > 1 ? " and \($0.count - 1) more" : "")" }
    running = Array(repeating: -1, count: size)
    for process in recording.founders { running[member[Int(process)]] = process }
    mistakes = Array(repeating: 0, count: size)
    processes = Array(repeating: -1, count: size * size)
    cells = Array(repeating: Self.stopped, count: size * size)
    counts = Array(repeating: 0, count: groups.count * groups.count * Self.stateCount)
    shown = Array(repeating: 0, count: groups.count * groups.count)
    for row in 0..<size {
      for column in 0..<size {
        if unrecorded.contains(running[row]) {
          cells[row * size + column] = Self.unrecorded
        } else if running[row] >= 0 {
          cells[row * size + column] = (running[column] >= 0 ? BeliefRecording.Belief.alive : .unknown).rawValue
        }
        counts[countIndex(row, column)] += 1
      }
    }
  }

  /// The names of all members in two parts: those that the first member never held dead, and the others. So each side
  /// of a network partition is one block of the picture.
  private static func sides(of recording: BeliefRecording) -> [[String]] {
    var (dead, seen) = (Set<String>(), Set<String>())
    for case .believes(0, let subject, .dead) in recording.changes.lazy.map(\.change) {
      dead.insert(recording.names[Int(subject)])
    }
    let names = recording.names.filter { seen.insert($0).inserted }
    return [names.filter { !dead.contains($0) }, names.filter(dead.contains)]
  }

  // MARK: Changes

  private mutating func apply(_ change: BeliefRecording.Change) {
    switch change {
    case .started(let process): replace(member[Int(process)], by: process)
    case .ended(let process): if running[member[Int(process)]] == process { replace(member[Int(process)], by: -1) }
    case .believes(let observer, let subject, let belief):
      let (row, column) = (member[Int(observer)], member[Int(subject)])
      guard running[row] == observer, subject >= processes[row * size + column] else { return }
      processes[row * size + column] = subject
      mistakes[row] -= mistake(row, column)
      set(row, column, to: belief.rawValue)
      mistakes[row] += mistake(row, column)
    }
  }

  /// Gives a member a new process, which knows no member yet, or with a negative number no process.
  private mutating func replace(_ member: Int, by process: Int32) {
    for row in 0..<size { mistakes[row] -= mistake(row, member) }
    running[member] = process
    for row in 0..<size { mistakes[row] += mistake(row, member) }
    let blank = unrecorded.contains(process) ? Self.unrecorded : BeliefRecording.Belief.unknown.rawValue
    for column in 0..<size {
      set(member, column, to: process < 0 ? Self.stopped : blank)
      processes[member * size + column] = -1
    }
    mistakes[member] = running.count { $0 >= 0 }
  }

  /// 1 if a cell is wrong about whether its member runs, and 0 if it is right.
  private func mistake(_ row: Int, _ column: Int) -> Int {
    let isHeldLiving =
      switch BeliefRecording.Belief(rawValue: cells[row * size + column]) {
      case .alive, .suspect, .updated: true
      case .unknown, .dead, .left, nil: false
      }
    return isHeldLiving == (running[column] >= 0) ? 0 : 1
  }

  private mutating func set(_ row: Int, _ column: Int, to state: UInt8) {
    counts[countIndex(row, column)] -= 1
    cells[row * size + column] = state
    counts[countIndex(row, column)] += 1
  }

  private func countIndex(_ row: Int, _ column: Int) -> Int {
    (group[row] * labels.count + group[column]) * Self.stateCount + Int(cells[row * size + column])
  }

  // MARK: Frames

  private mutating func frame(at time: Double) -> InteractiveChartData.Matrix.Frame {
    var (changes, last) = ([Int](), 0)
    for place in shown.indices {
      let value = value(at: place)
      guard value != shown[place] else { continue }
      changes.append((place - last) * 32 + Int(value))
      (shown[place], last) = (value, place)
    }
    let rows = (0..<size).filter { running[$0] >= 0 && !unrecorded.contains(running[$0]) }
    let correct = Double(rows.count { mistakes[$0] == 0 }) / Double(max(1, rows.count))
    return InteractiveChartData.Matrix.Frame(time: time, correct: correct, changes: changes)
  }

  /// The state that a pair of groups shows, with its share of their cells. It is the most frequent state besides alive,
  /// so that a single death shows.
  private func value(at place: Int) -> UInt8 {
    let (start, alive) = (place * Self.stateCount, Int(BeliefRecording.Belief.alive.rawValue))
    var (state, most, all) = (alive, Int32(0), Int32(0))
    for candidate in 0..<Self.stateCount {
      all += counts[start + candidate]
      if candidate != alive, counts[start + candidate] > most { (state, most) = (candidate, counts[start + candidate]) }
    }
    return UInt8(state * 4 + (state == alive ? 3 : Int(most * 3 / all)))
  }
}
