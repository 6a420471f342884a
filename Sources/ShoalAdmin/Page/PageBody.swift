extension MonitorPage {
  /// The elements of the page, top to bottom. The scripts fill them.
  static let body = #"""
    <body>
    <div hidden><svg class="lock" viewBox="0 0 12 12" aria-hidden="true">
      <path d="M3 5V4a3 3 0 0 1 6 0v1h1v6H2V5zm1.4 0h3.2V4a1.6 1.6 0 0 0-3.2 0z"/></svg></div>
    <header id="band" class="waiting">
      <span id="sign" aria-hidden="true">…</span>
      <div id="verdict">
        <h1 id="cluster">Shoal</h1>
        <p id="notice">Waiting for the agent's first answer.</p>
        <ul id="findings"></ul>
        <div id="restarts" hidden><span class="bar"><i></i></span><span></span></div>
      </div>
      <div id="speaker"><span id="agent"></span><button id="access">Give a token</button></div>
    </header>
    <p id="news" class="unseen" role="status"></p>

    <main id="picture" hidden>
    <section id="attention" aria-labelledby="attention-title">
      <h2 id="attention-title">Needs attention</h2>
      <div id="cards"></div>
      <button id="more-cards" class="plain" hidden></button>
      <p id="quiet"></p>
    </section>

    <section id="facts" aria-label="The cluster in figures">
      <div id="zones"><h2>Living members</h2><p class="figure"></p><div></div>
        <small id="agreement" title="Members with the same list of living members"></small></div>
      <div id="seats"><h2>Coordinator</h2><p class="figure"></p><div></div></div>
      <div id="partitions"><h2>Partitions</h2><p class="figure"></p><div></div></div>
      <div id="stores"><h2>Memory of stores</h2><p class="figure"></p><div></div></div>
      <div id="actors" hidden><h2>Actors</h2><p class="figure"></p><div></div></div>
      <div id="traffic"><h2>Sent by this agent</h2><p class="figure"></p>
        <svg viewBox="0 0 60 20" preserveAspectRatio="none" aria-hidden="true"><path/></svg></div>
    </section>

    <section id="crowd" aria-labelledby="members-title">
      <div id="tools">
        <h2 id="members-title">Members</h2><span id="count"></span><span id="peek"></span>
        <label><span class="unseen">Find members by name, status, address or tag</span>
          <input id="find" type="search" placeholder="Find (press /)" autocomplete="off" spellcheck="false"></label>
        <label>Group by <select id="group"></select></label>
        <button id="table" aria-pressed="false">Table</button>
      </div>
      <p id="hold" class="risk"></p>
      <div id="members" aria-label="Members"></div>
      <p id="none" hidden>No member fits this search.</p>
    </section>

    <div id="side"><aside id="details" tabindex="-1" aria-labelledby="details-title" hidden>
      <div class="top"><h2 id="details-title"></h2>
        <button id="close" class="plain" title="Close (Escape)" aria-label="Close the details">✕</button></div>
      <p id="state" class="cause"></p>
      <p id="why" class="why"></p>
      <p id="risk" class="risk"></p>
      <div id="offers" class="buttons"></div>
      <dl id="properties"></dl>
      <h3>What happened to it</h3>
      <ol id="life" class="events"></ol>
    </aside></div>

    <section id="day" aria-labelledby="day-title">
      <h2 id="day-title">The last 24 hours</h2>
      <div id="strip">
        <div id="lanes"></div>
        <div id="plot" tabindex="0" role="slider" aria-label="Time to show" aria-valuemin="0">
          <svg viewBox="0 0 144 5" preserveAspectRatio="none" aria-hidden="true"><path class="deaths"/>
            <path class="warnings"/><path class="restarts"/><path class="coordinator"/><path class="other"/></svg>
          <i id="unknown"></i><i id="picked" hidden></i>
        </div>
        <div id="hours" aria-hidden="true"></div>
      </div>
      <p id="range"><span></span> <button id="latest" class="plain" hidden>Show the latest</button></p>
      <ol id="events" class="events"></ol>
      <p id="no-events" hidden>Nothing happened.</p>
      <button id="more-events" class="plain" hidden>Show more</button>
    </section>
    </main>

    <dialog id="action" aria-labelledby="action-title"><form method="dialog">
      <h2 id="action-title"></h2>
      <p id="action-effect"></p>
      <p id="action-risk" class="risk" hidden></p>
      <p>The same on the command line: <span id="action-command"></span></p>
      <label id="typed" hidden>Type <b></b> to confirm <input autocomplete="off" spellcheck="false"></label>
      <p class="error" role="alert"></p>
      <div class="buttons"><button type="button" value="cancel">Cancel</button>
        <button id="confirm" class="main"></button></div>
    </form></dialog>

    <dialog id="entry" aria-labelledby="entry-title"><form method="dialog">
      <h2 id="entry-title">Access</h2>
      <p id="entry-text"></p>
      <label>Token <input id="token" type="password" autocomplete="off" required></label>
      <p class="error" role="alert"></p>
      <div class="buttons"><button type="button" id="forget" hidden>Forget the token</button>
        <button type="button" value="cancel">Cancel</button><button class="main">Use it</button></div>
    </form></dialog>
    </body>
    """#
}
