#if Tools
import Foundation

/// Finds the process groups of a command's programs. `timeout`, for example, moves into a group of its own.
///
/// A program that has started a new session, as by `setsid`, is detached on purpose and does not count, unless `su`
/// or a similar program has started it. The lists come from Linux's `/proc`, and are empty on other systems.
struct ProcessTree {
  /// Programs that run a command in a new session, and wait for it.
  private static let launchers = ["su", "runuser", "sudo"]

  /// The command's session, and those that launchers have started.
  private var sessions: Set<pid_t>
  /// The children that this program had before the command, as a script passes them on by `exec`, and their groups.
  private var foreign: (children: [pid_t], groups: Set<pid_t>) = ([], [])

  /// Creates the tree of a command that has a session of its own.
  init(session: pid_t) { sessions = [session] }

  /// Creates the tree of a command in this program's session. Call it before the command starts.
  init() {
    sessions = [getsid(0)]
    let children = Self.children(of: getpid())
    foreign = (children, groups(from: children))
  }

  /// The groups of all descendants that this program has got since, except its own.
  mutating func groups() -> Set<pid_t> {
    groups(from: Self.children(of: getpid()).filter { !foreign.children.contains($0) }).subtracting(foreign.groups)
  }

  private mutating func groups(from processes: [pid_t]) -> Set<pid_t> {
    // A /proc of another PID namespace has other numbers.
    guard (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self")) == "\(getpid())" else { return [] }
    var (groups, open) = (Set<pid_t>(), processes)
    while let process = open.popLast() {
      guard sessions.contains(getsid(process)) else { continue }
      groups.insert(getpgid(process))
      let children = Self.children(of: process)
      if !children.isEmpty, Self.launchers.contains(Self.read("/proc/\(process)/comm").filter { !$0.isNewline }) {
        sessions.formUnion(children.map(getsid).filter { $0 > 0 })
      }
      open += children
    }
    return groups.filter { $0 > 1 && $0 != getpgrp() }
  }

  /// Defines the shell function `groups PID [SESSION]`, which prints the groups of a process and its descendants for
  /// `kill`.
  static var shellFunction: String {
    #"""
    groups() {
      read -r stat </proc/$1/stat || return
      set -- $1 "$2" ${stat##*) }
      [ "$6" = "${2:-$6}" ] && [ "$5" -gt 1 ] && [ "$5" != \#(getpgrp()) ] || return
      echo -$5
      read -r name </proc/$1/comm
      case $name in \#(launchers.joined(separator: "|"))) set -- $1 ;; *) set -- $1 $6 ;; esac
      for list in /proc/$1/task/*/children; do
        children=; read -r children <$list
        for child in $children; do groups $child $2; done
      done
    }
    read -r own rest </proc/self/stat; [ "$own" = $$ ] || groups() { :; }
    """#
  }

  private static func children(of process: pid_t) -> [pid_t] {
    let threads = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/task")) ?? []
    return threads.flatMap { read("/proc/\(process)/task/\($0)/children").split(separator: " ") }.compactMap {
      pid_t($0)
    }
  }

  private static func read(_ path: String) -> String {
    String(decoding: (try? FileHandle(forReadingAtPath: path)?.readToEnd()) ?? Data(), as: UTF8.self)
  }
}
#endif
