import { type Finding, type Glance, type History, type Node, type Watch, isReplaced, titleOf, useLive } from './api'
import { nodeName, percent, plural, size, span, stateText, unqualified } from './format'
import { Status, kindOf, lagText, lagTitle } from './health'
import { Plot, SpanChoice, historyIsFull, spanFor, useHistory } from './history'
import { Answer, Cells, Empty, Help, Mark, ProgressBar, Rate, Spark } from './parts'
import { Profile } from './profile'
import { choose, jobPage, route, tablePage, to } from './route'

export function Overview({ watch }: { watch?: Watch }) {
  const oldest = Math.min(...watch?.nodes.map((n) => n.started) ?? [])
  const seconds = watch?.nodes.length ? Math.min(3600, spanFor(watch.now - oldest)) : 3600
  const { data: history } = useLive<History>(`weir/v1/history?span=${seconds}&points=120`, 10_000)
  if (!watch) return <main id="main" tabIndex={-1} />
  const node = route.value.query.get('node')
  if (node) return <main id="main" tabIndex={-1}><NodeHistory name={node} /><Profile key={node} /></main>
  const running = watch.jobs.filter((j) => !j.ended)
  const versions = route.value.query.has('versions')
  const replaced = watch.jobs.filter(isReplaced).length
  const ended = watch.jobs.filter((j) => j.ended && (versions || !isReplaced(j)))
  return <main id="main" tabIndex={-1}>
    <Answer of={watch.answer} />
    {watch.wrong.length > 0 && <section aria-label="Current problems">
      <ul class="wrong">{watch.wrong.map((f) => <Wrong of={f} now={watch.now} />)}</ul>
    </section>}
    <section>
      <div class="h"><h2>Jobs</h2><div class="end"><a class="btn" href={to('start')}>Start a job</a></div></div>
      {history?.full && <p class="q">{historyIsFull}</p>}
      {running.length > 0 ? <Jobs of={running} now={watch.now} history={history} /> : <Empty title="No job is running on this cluster.">
        <span class="q">Start one here, or from a terminal:</span><code class="cmd">weir run auction --detached</code>
        <a class="btn main" href={to('start')}>Start a job</a></Empty>}
    </section>
    <div class="cols">
      <section><div class="h"><h2>Nodes</h2></div><Nodes of={watch.nodes} now={watch.now} history={history} /></section>
      {ended.length + replaced > 0 && <section><div class="h"><h2>Completed jobs</h2>
        {replaced > 0 && <div class="end"><button type="button" class="btn" onClick={() => choose('versions', versions ? null : 'all')}>
          {versions ? 'Hide' : 'Show'} {plural(replaced, 'replaced version')}</button></div>}</div>
        {ended.length > 0 ? <Ended of={ended} now={watch.now} /> : <p class="q">None, apart from replaced versions.</p>}</section>}
    </div>
  </main>
}

const pageText: Record<string, string> = { why: 'Why no result?', checkpoints: 'Checkpoints', failures: 'What failed?', '': 'Show the bottleneck' }

function Wrong({ of: f, now }: { of: Finding; now: number }) {
  return <li><Mark kind={f.kind} /><span><b>{unqualified(f.subject)}</b> {unqualified(f.text)} <Help of={f} /></span>
    <span class="q nb">{f.since ? span(now - f.since) : ''}</span>
    {f.table ? <a class="btn" href={tablePage(f.table)}>Show the table</a>
      : f.job ? <a class="btn" href={jobPage(f.job, f.page)}>{pageText[f.page ?? ''] ?? 'Show the job'}</a>
        : <a class="btn" href={to('logs') + '?level=WARN'}>Logs</a>}</li>
}

function Jobs({ of, now, history }: { of: Glance[]; now: number; history?: History }) {
  return <div class="scroll"><table class="stack">
    <thead><tr><th style={{ width: '18%' }}>Job</th><th style={{ width: '19%' }}>Health</th><th class="n" title={lagTitle}>Lag</th>
      <th class="n">CPU, memory</th><th class="n">Reads</th><th>Trend</th><th>Watermark lag</th>
      <th class="n">Latency</th><th class="n">Last checkpoint</th><th>Trend</th><th class="n">Restarts</th></tr></thead>
    <tbody>{of.map((j) => {
      const past = history?.series.find((s) => s.id === j.id)
      const kind = j.holds?.kind ?? kindOf(j.health)
      return <tr key={j.id}>
        <td class="all wrapany"><a class="row" href={jobPage(j.id)}>{titleOf(j)}</a>
          <span class="sub">× {j.parallelism}, for {span(now - j.started)}{j.owner && `, owner ${j.owner}`}</span>
          {j.progress && <ProgressBar of={j.progress} />}</td>
        <td class="all" data-l="Health">{j.health && <Status of={j.health} otherwise={j.holds} />}
          {j.state !== 'RUNNING' && <span class="sub">{stateText(j.state)}</span>}</td>
        <td class="n" data-l="Lag">{lagText(j.health)}{!!j.pending && <span class="sub">{plural(j.pending, 'record')}</span>}</td>
        <td class="n" data-l="CPU, memory">
          {j.usage && <>{j.usage.cores.toFixed(2)} <span class="u">cores</span><span class="sub">{size(j.usage['memory-bytes'])}</span></>}</td>
        <td class="n" data-l="Reads"><Rate of={j.reads} /></td>
        <td data-l="Trend"><Spark of={past?.in} kind={kind === 'limit' ? 'limit' : 'none'} label={`${j.name}: records read in the last hour`} /></td>
        <td data-l="Watermark lag"><Spark of={past?.behind} kind={kind === 'limit' || kind === 'time' ? kind : 'none'} label={`${j.name}: watermark lag in the last hour`} /></td>
        <td class="n" data-l="Latency">{j.latency && span(j.latency.millis)}</td>
        <td class="n" data-l="Last checkpoint">{j['checkpoint-at'] ? <><span class="nb">{span(now - j['checkpoint-at'])} ago</span><span class="sub">took {span(j['checkpoint-took'] ?? 0)}</span></> : null}</td>
        <td data-l="Trend"><Spark of={history?.series.find((s) => s.id === j.id + '/checkpoints')?.out} label={`${j.name}: checkpoint duration in the last hour`} /></td>
        <td class="n" data-l="Restarts">{j.restarts}</td>
      </tr>
    })}</tbody></table></div>
}

function Nodes({ of, now, history }: { of: Node[]; now: number; history?: History }) {
  return <div class="scroll"><table class="stack">
    <thead><tr><th>Node</th><th>Slots in use</th><th class="n">CPU</th><th>Trend</th><th class="n">Memory</th></tr></thead>
    <tbody>{of.map((n) => {
      const u = n.usage // a node without slots tells it in its history only
      const past = history?.series.find((s) => s.id === 'node/' + n.name)
      const load = u ? u.load / u.cores : past?.busy.findLast((v) => v >= 0)
      const memory = u?.memory ?? past?.in.findLast((v) => v >= 0)
      return <tr key={n.name}>
        <td class="all"><a class="row" href={'#/?node=' + encodeURIComponent(n.name)} title={n.name}>{nodeName(n.name)}</a><span class="sub">{n.leader ? 'leader, ' : ''}for {span(now - n.started)}</span></td>
        <td data-l="Slots in use">{n.slots > 0 && <><Cells on={n.slots - n.free} of={n.slots} slots /> <span class="nb">{n.slots - n.free} of {n.slots}</span></>}</td>
        <td class="n" data-l="CPU">{load !== undefined && percent(load)}<span class="sub">{u && plural(u.cores, 'core')}</span></td>
        <td data-l="Trend"><Spark of={past?.busy} label={`${n.name}: CPU in the last hour`} /></td>
        <td class="n" data-l="Memory">{memory !== undefined && size(memory)}<span class="sub">{u && u['memory-limit'] > 0 && 'of ' + size(u['memory-limit'])}</span></td>
      </tr>
    })}</tbody></table></div>
}

function NodeHistory({ name }: { name: string }) {
  const past = useHistory()
  const series = past?.series.find((s) => s.id === 'node/' + name)
  return <section><div class="h"><h2>History of {nodeName(name)}</h2><div class="end"><SpanChoice /></div></div>
    <div class="cols"><Plot title="CPU" past={past} values={series?.busy} unit="percent" /><Plot title="Memory" past={past} values={series?.in} unit="size" /></div></section>
}

function Ended({ of, now }: { of: Glance[]; now: number }) {
  return <div class="scroll"><table>
    <thead><tr><th>Job</th><th>State</th><th class="n">Ended</th><th class="n">Ran for</th></tr></thead>
    <tbody>{of.slice(0, 20).map((j) => <tr key={j.id}>
      <td><a class="row" href={jobPage(j.id)}>{titleOf(j)}</a><span class="sub">{j.id}</span></td>
      <td>{j.state === 'FAILED' ? <span class="mark"><Mark kind="fail" /><span>Failed<span class="sub cut">{j.reason}</span></span></span> : isReplaced(j) ? 'Replaced' : stateText(j.state)}</td>
      <td class="n">{span(now - j.ended)} ago</td><td class="n">{span(j.ended - j.started)}</td></tr>)}</tbody></table></div>
}
