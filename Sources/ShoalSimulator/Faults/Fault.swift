/// A fault as a value: what goes wrong, at which nodes or links, and how badly.
///
/// `ScheduledFault` adds the time. Any number of faults may be active at once, on the same nodes and links.
public enum Fault: Sendable, Hashable {
  // MARK: Changes of processes that happen at one moment

  /// The process is killed. Its machine refuses connections to it.
  case crash(Nodes)
  /// The whole machine loses power, and nothing answers.
  case cutPower(Nodes)
  /// The process is killed, if it still runs, and started again under its name with a new `NodeID`.
  case restart(Nodes, Restart = .fresh)
  /// The process is killed, if it still runs, and another build (version of Shoal) starts at its address. Later
  /// processes there run that build, too.
  case upgrade(Nodes, to: Build)
  /// Nodes that do not run are started, all at once. They join through the seed nodes of the given names.
  case join(Nodes, through: [String])
  /// Nodes leave gracefully and stop, all at once.
  case leave(Nodes)
  /// Each node changes its tags, which all members have to learn.
  case changeTags(Nodes)
  /// Each node gets new metadata of this size, which all members have to pull.
  case changeMetadata(Nodes, bytes: Int)
  /// Each node encrypts its datagrams under a new salt from now on.
  case renewSalt(Nodes)
  /// The wall clock jumps, forwards or backwards. The monotonic clock goes on.
  case jumpWallClock(Nodes, by: Duration)

  // MARK: Actions of operators

  /// Nodes may no longer coordinate. A coordinator among them first waits up to `timeout` for its fencing tokens to be
  /// returned.
  case drain(Nodes, timeout: Duration)
  /// An operator ends the drain of nodes, which may then coordinate again.
  case undrain(Nodes)
  /// The coordinator steps down, if it is one of these nodes.
  case abdicate(Nodes)
  /// Each of these nodes is asked for a new election, which the present coordinator may win again.
  case elect(Nodes)
  /// An operator at one node (`by`) removes other nodes from the cluster for good. Faults never evict half of all nodes
  /// or more.
  case evict(Nodes, by: String)

  // MARK: Faults of processes that last for a while

  /// Processes stop as by SIGSTOP. The kernel still accepts connections and queues datagrams, which the process reads
  /// when the fault ends.
  case pause(Nodes)
  /// Machines stop, as virtual ones can: nothing answers, and datagrams to them are lost.
  case freeze(Nodes)
  /// All that a process sends and receives waits until the fault ends, while its timers run. This is the anomaly that
  /// the Lifeguard paper examines.
  case blockIO(Nodes)
  /// Processes receive nothing until the fault ends, while their timers run and their sends leave.
  case starve(Nodes)
  /// Receive buffers hold only `bytes`, as the kernel counts them. While a process does not read, datagrams that do not
  /// fit are lost.
  case smallBuffers(Nodes, bytes: Int)
  /// Nodes handle every event with this delay.
  case slow(Nodes, by: Duration)
  /// Clocks run fast by this many millionths, or slow when the number is negative. Real computers stay within ±50,000
  /// (5 %).
  case clockRate(Nodes, perMillion: Int)

  // MARK: Faults of datagrams

  /// A share of the datagrams is lost, each independently of the others. Lost segments of streams are sent again: a SYN
  /// after 1 s, data after 200 ms.
  case loss(Links, percent: Int)
  /// Datagrams are lost in bursts (Gilbert 1960): while a link is bad, it loses everything. `percent` is the overall
  /// loss, `length` the average number of packets in a burst.
  case bursts(Links, percent: Int, length: Int)
  /// A share of the datagrams arrives twice.
  case duplicates(Links, percent: Int)
  /// A share of the datagrams is delayed by up to `within`, so that later ones overtake them.
  case reorder(Links, percent: Int, within: Duration)
  /// A share of the datagrams, and of the segments of streams, is delayed by this time.
  case spikes(Links, percent: Int, by: Duration)
  /// A share of the datagrams arrives with one bit flipped.
  case corruption(Links, percent: Int)
  /// A share of the datagrams loses its end on the way.
  case truncation(Links, percent: Int)
  /// Datagrams that are longer than `bytes` when encrypted are lost, as on a path with a small MTU.
  case sizeLimit(Links, bytes: Int)
  /// An attacker records a share of the datagrams and sends them again up to `within` later, to the same node or to
  /// any.
  case replay(Links, percent: Int, within: Duration, elsewhere: Bool)
  /// An attacker sends forged datagrams to each of these nodes: random bytes, and packets encrypted under another key
  /// or for another cluster.
  case forge(Nodes, perSecond: Int)

  // MARK: Changes of the encryption key

  /// All members accept a new key, and these nodes encrypt with it at once. When the fault ends, all members encrypt
  /// with it, and older keys are removed shortly after. Operators install keys by hand, so a network partition does not
  /// stop them.
  case rotateKeys(Nodes)

  // MARK: Faults that cut links

  /// A network partition: the network splits into groups that no longer hear each other. Nodes in none of the groups
  /// form one more.
  case split([[String]])
  /// Nothing gets through on these links, in one direction or in both.
  case cut(Links)
  /// Links go down and up in turn: nothing gets through for `down`, then everything for `up`.
  case flap(Links, down: Duration, up: Duration)

  // MARK: Faults of connections

  /// Connections are refused although the process runs.
  case refuseStreams(Links)
  /// Connections are reset: existing ones at once, later ones at their first byte.
  case resetStreams(Links)
  /// Bytes on connections are lost, and neither end learns of it.
  case halfOpenStreams(Links)
  /// Connections deliver nothing until the fault ends.
  case stallStreams(Links)

  /// How a process comes back under its name.
  public enum Restart: Sendable, Hashable, CaseIterable {
    /// The process comes back at its old address, and joins through present members.
    case fresh
    /// The process comes back at its old address, and joins through the seed nodes of its first start.
    case stale
    /// The process comes back on another machine, under another address, and joins through present members.
    case elsewhere
  }
}
