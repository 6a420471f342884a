#if Tools
import Foundation

/// Finds the process groups of a command's programs. `timeout`, for example, moves into a group of its own.
///
/// A program that has started a new session, as by `setsid`, is detached on purpose and does not count. The lists come
/// from Linux's `/proc`, and are empty on other systems.
struct ProcessTree {
  /// The children that this program had before the command, as a script passes them on by `exec`, and their groups.
  private let foreign: (children: [pid_t], groups: Set<pid_t>)

  /// Create the tree before the command starts.
  init() {
    let children = Self.children(of: getpid())
    foreign = (children, Self.groups(from: children))
  }

  /// The groups of all descendants that this program has got since, except its own.
  var groups: Set<pid_t> {
    Self.groups(from: Self.children(of: getpid()).filter { !foreign.children.contains($0) }).subtracting(foreign.groups)
  }

  private static func groups(from processes: [pid_t]) -> Set<pid_t> {
    // A /proc of another PID namespace has other numbers.
    guard (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self")) == "\(getpid())" else { return [] }
    var (groups, open) = (Set<pid_t>(), processes)
    while let process = open.popLast() {
      guard getsid(process) == getsid(0) else { continue }
      groups.insert(getpgid(process))
      open += children(of: process)
    }
    return groups.filter { $0 > 1 && $0 != getpgrp() }
  }

  /// Defines the shell function `groups PID`, which prints the groups of a process and its descendants for `kill`.
  static var shellFunction: String {
    #"""
    groups() {
      read -r stat </proc/$1/stat || return
      set -- $1 ${stat##*) }
      [ "$5" = \#(getsid(0)) ] && [ "$4" -gt 1 ] && [ "$4" != \#(getpgrp()) ] || return
      echo -$4
      for list in /proc/$1/task/*/children; do
        children=; read -r children <$list
        for child in $children; do groups $child; done
      done
    }
    read -r own rest </proc/self/stat; [ "$own" = $$ ] || groups() { :; }
    """#
  }

  private static func children(of process: pid_t) -> [pid_t] {
    let threads = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/task")) ?? []
    return threads.flatMap { thread -> [pid_t] in
      let list = try? FileHandle(forReadingAtPath: "/proc/\(process)/task/\(thread)/children")?.readToEnd()
      return String(decoding: list ?? Data(), as: UTF8.self).split(separator: " ").compactMap { pid_t($0) }
    }
  }
}
#endif
