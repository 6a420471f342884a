#if Tools
/// The live page of the agent, as one HTML text. It loads no other file; all data comes from the agent's API.
///
/// The files of this folder are compiled into the program. The style sheet and the scripts take the places of their
/// tags in `page.html`. All scripts run as one, in the order of these tags.
enum MonitorPage {
  static let html = text(PackageResources.page_html)
    .replacing(#"<link rel="stylesheet" href="page.css">"#, with: "<style>\n\(text(PackageResources.page_css))</style>")
    .replacing(/(?:<script src="\w+\.js"><\/script>\n)+/) { tags in
      let code = tags.output.matches(of: /(\w+)\.js/).map { text(scripts[$0.1] ?? []) }
      return "<script>\n'use strict';\n\(code.joined())</script>\n"
    }

  private static let scripts: [Substring: [UInt8]] = [
    "tools": PackageResources.tools_js,
    "words": PackageResources.words_js,
    "data": PackageResources.data_js,
    "timeline": PackageResources.timeline_js,
    "verdict": PackageResources.verdict_js,
    "attention": PackageResources.attention_js,
    "pools": PackageResources.pools_js,
    "facts": PackageResources.facts_js,
    "regions": PackageResources.regions_js,
    "members": PackageResources.members_js,
    "table": PackageResources.table_js,
    "keys": PackageResources.keys_js,
    "details": PackageResources.details_js,
    "actions": PackageResources.actions_js,
    "day": PackageResources.day_js,
    "link": PackageResources.link_js,
  ]

  private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
#endif
