import { useEffect, useState } from 'preact/hooks'
import { type Diagnosis, type Edge, type Glance, type History, type Job, type Kind, type Subtask, type Vertex, finished, post, titled, useLive } from './api'
import { Actors } from './actors'
import { Checkpoints } from './checkpoints'
import { Failures } from './failures'
import { count, eventTime, nodeName, percent, plural, size, span, stateText, unqualified, when } from './format'
import { jobPages } from './frame'
import { Graph } from './graph'
import { Plot, Ribbons, SpanChoice, heldSince, lastHeld, useHistory } from './history'
import { JobSql, scriptOf } from './lineage'
import { Logs } from './logs'
import { Answer, Cells, Empty, Icon, Load, Mark, ProgressBar, Question, Rate } from './parts'
import { Tables, isPipeline, leftovers } from './pipeline'
import { Profile } from './profile'
import { choose, jobPage, route } from './route'
import { Sample } from './sample'
import { type RescaleRequest, RescaleQuestion, Scaling } from './scaling'
import { Trace } from './trace'
import { Why } from './why'

export function JobPage({ id, page, glance }: { id: string; page: string; glance?: Glance }) {
  const { data, error } = useLive<Diagnosis>(`weir/v1/jobs/${encodeURIComponent(id)}/diagnosis`)
  if (!data) return <main id="main" tabIndex={-1}>{error && <Empty title={error.message}><a href="#/">Back to the overview</a></Empty>}</main>
  const j = { ...titled(data.job), name: glance?.title ?? data.job.name }
  const d = { ...data, job: j }
  return <>
    <Head d={d} page={page} />
    <main id="main" tabIndex={-1}>
      {glance?.['replaced-by'] && <div class="banner calm"><span>This version of the job has been replaced.</span>
        <a class="btn" href={jobPage(glance['replaced-by'], page)}>Show the current version</a></div>}
      {page === '' && <GraphPage d={d} />}
      {page === 'why' && <Why d={d} />}
      {page === 'checkpoints' && <Checkpoints d={d} />}
      {page === 'scaling' && <Scaling job={j} now={d.now} />}
      {page === 'failures' && <Failures d={d} />}
      {page === 'trace' && <Trace job={j} />}
      {page === 'logs' && <Logs job={j} />}
      {page === 'profile' && <Profile job={j} />}
      {page === 'actors' && <Actors job={j.id} />}
      {page === 'settings' && <Settings j={j} />}
      {page === 'sql' && <JobSql job={j} />}
      {page === 'tables' && <Tables job={j} now={d.now} />}
      {page !== 'sql' && page !== 'tables' && !jobPages.some(([p]) => p === page) && <Empty title="This job has no such page." />}
    </main>
  </>
}

function Head({ d, page }: { d: Diagnosis; page: string }) {
  const j = d.job
  useEffect(() => { document.querySelector('.tabs [aria-current]')?.scrollIntoView({ inline: 'center', block: 'nearest' }) }, [page])
  const failures = j.failures?.length ?? 0
  const marks: Record<string, Kind | undefined> = { '': d.holds?.kind, why: d.waits.some((w) => w.holder) ? 'time' : undefined, tables: j['stopped-tables'] && 'fail' }
  const own = scriptOf(j) ? [['sql', 'SQL']] : isPipeline(j) ? [['tables', 'Tables']] : []
  const tabs = [jobPages[0], ...own, ...jobPages.slice(1)]
  return <div class="jobhead">
    <div class="row">
      <h1>{unqualified(j.name)}</h1>
      <div class="facts"><span><b>{stateText(j.state)}</b></span><span>for {span((j.ended || d.now) - j.started)}</span>
        <span>parallelism {j.parallelism}</span>
        {j.owner && <span>owner {j.owner}</span>}
        {j.usage && <span>{j.usage.cores.toFixed(2)} cores, {size(j.usage['memory-bytes'])}</span>}
        {j.latency && !j.ended && <span title={j.latency.committed
          ? `From the source's last commit, ${span(d.now - j.latency.committed)} ago, until queries saw it`
          : `From the sources to the sinks, measured ${span(d.now - j.latency.at)} ago`}>latency {span(j.latency.millis)}</span>}
        {j.restarts > 0 && <span>{plural(j.restarts, 'restart')}</span>}<code>{j.id}</code></div>
      {j.progress && <ProgressBar of={j.progress} />}
      <Acts j={j} />
    </div>
    <nav class="tabs" aria-label="Job">{tabs.map(([p, name]) => <a href={jobPage(j.id, p)} aria-current={p === page ? 'page' : undefined}>
      {name} {marks[p] && <Mark kind={marks[p]} />}{p === 'failures' && failures > 0 && <span class="u">{failures}</span>}</a>)}</nav>
  </div>
}

const enc = encodeURIComponent

/** Savepoint, rescale and stop: what cannot be undone needs a confirmation. */
function Acts({ j }: { j: Job }) {
  const [asked, ask] = useState<'' | 'rescale' | 'stop'>('')
  const [said, say] = useState<{ text: string; kind: Kind } | null>(null)
  const run = async (what: string, work: () => Promise<string>) => {
    ask('')
    say({ text: what + ' …', kind: 'none' })
    try { say({ text: await work(), kind: 'none' }) } catch (e) { say({ text: (e as Error).message, kind: 'fail' }) }
  }
  const triggered = async (path: string, body: unknown) => finished(j.id, (await post<{ 'request-id': string }>(path, body))['request-id'])
  const savepoint = () => run('Taking a savepoint', async () => `The savepoint is ${(await triggered(`jobs/${enc(j.id)}/savepoints`, {})).location}`)
  const stop = () => run('Stopping', async () => `Stopped. Its savepoint is ${(await triggered(`jobs/${enc(j.id)}/stop`, {})).location}`)
  const cancel = () => run('Cancelling', async () => { await post(`weir/v1/jobs/${enc(j.id)}/cancel`); return `The job is being cancelled. ${await leftovers(j).catch(() => 'Its page Tables names the slot that it leaves.')}`.trim() })
  const rescale = (body: RescaleRequest, done: string) => run('Rescaling', async () => { await triggered(`weir/v1/jobs/${enc(j.id)}/rescale`, body); return done })
  return <>
    {!j.ended && <div class="acts"><button type="button" class="btn" onClick={savepoint}>Savepoint</button>
      <button type="button" class="btn" onClick={() => ask('rescale')}>Rescale…</button><button type="button" class="btn" onClick={() => ask('stop')}>Stop…</button></div>}
    {asked === 'rescale' && <RescaleQuestion j={j} close={() => ask('')} rescale={rescale} />}
    {asked === 'stop' && <Question title={`Stop ${j.name}?`} close={() => ask('')}>
      <p>The job takes a savepoint first, from which you can restore it.</p>
      <span class="acts"><button type="button" class="btn main" onClick={stop}>Stop with a savepoint</button>
        <button type="button" class="btn danger" onClick={cancel}>Cancel without a savepoint</button><button type="button" class="btn" onClick={() => ask('')}>Keep it running</button></span></Question>}
    {said && <div class={'banner said' + (said.kind === 'fail' ? '' : ' calm')} role="status">{said.kind === 'fail' && <Mark kind="fail" />}<span>{said.text}</span>
      <button type="button" class="btn icon" aria-label="Close" onClick={() => say(null)}><Icon path="M1 1l8 8M9 1l-8 8" /></button></div>}
  </>
}

/** What a vertex does, as numbers that the graph and its past share. */
export interface Work { in: number; out: number; busy: number; blocked: number; kind: Kind; says: string }

export function workOf(v: Vertex, holds?: string): Work {
  const live = v.subtasks.filter((s) => s.state === 'RUNNING')
  const sum = (f: (s: Subtask) => number) => live.reduce((n, s) => n + f(s), 0)
  const mean = (f: (s: Subtask) => number) => (live.length ? sum(f) / live.length : 0)
  const w = { in: sum((s) => s.recent['records-in']), out: sum((s) => s.recent['records-out']), busy: mean((s) => s.busy), blocked: mean((s) => s.backpressured) }
  if (holds === v.id) w.busy = Math.max(0, ...live.map((s) => s.busy)) // one subtask is enough to hold a job back
  return { ...w, ...judge(w, v, holds) }
}

function judge(w: { in: number; out: number; busy: number; blocked: number }, v: Vertex, holds?: string): { kind: Kind; says: string } {
  const states = new Set(v.subtasks.map((s) => s.state))
  if (states.has('FAILED')) return { kind: 'fail', says: 'failed' }
  if (!states.has('RUNNING')) return { kind: 'none', says: [...states].map((s) => s.toLowerCase()).join(', ') }
  if (holds === v.id) return { kind: 'limit', says: 'busy: bottleneck' }
  if (w.blocked >= lastHeld) return { kind: 'held', says: 'backpressured' }
  return { kind: 'none', says: w.busy > 0.5 ? 'busy' : w.busy > 0.05 || w.in + w.out > 0 ? 'mostly idle' : 'idle' }
}

/** The focus goes to the panel: hundreds of vertices may lie between the two, and on a phone it is out of sight. */
function openVertex(id: string) {
  choose('vertex', id)
  requestAnimationFrame(() => document.querySelector<HTMLElement>('aside')?.focus())
}

function closeVertex() {
  document.querySelector<SVGElement>('.graph .pick')?.focus()
  choose('vertex', 'none')
}

function GraphPage({ d }: { d: Diagnosis }) {
  const q = route.value.query
  const [at, point] = useState<number | null>(null)
  const past = useHistory(d.job, d.now)
  const vertices = d.job.vertices ?? []
  const picked = vertices.find((v) => v.id === (q.get('vertex') ?? d.holds?.vertex))
  const closed = q.get('vertex') === 'none'
  const work = new Map(vertices.map((v) => [v.id, at === null || !past ? workOf(v, d.holds?.vertex) : then(v, past, at)]))
  if (at === null) for (const w of d.waits) if (w.holder && work.get(w.vertex)?.kind === 'none') Object.assign(work.get(w.vertex)!, { kind: 'time', says: 'awaits watermark' })
  const sources = new Set(vertices.filter((v) => !d.job.edges?.some((e) => e.to === v.id)).map((v) => v.id))
  const since = heldSince(past, d.holds?.vertex, d.job.edges ?? [])
  const reads = sum(past, (s) => (sources.has(s.id) ? s.in : null))
  const behind = greatest(past, (s) => (sources.has(s.id) ? null : s.behind)) ?? greatest(past, (s) => s.behind)
  return <>
    <Answer of={since ? { ...d.answer, text: d.answer.text.replace('is the bottleneck', `has been the bottleneck since ${when(since, d.now)}`) } : d.answer} />
    {vertices.length === 0 && <Empty title="This node's binary does not contain the job."><span class="q">Open it on a node with the binary that runs it.</span></Empty>}
    <div class={picked && !closed ? 'cols side' : ''}>
      <section>
        <div class="h"><h2>Graph</h2><div class="legend"><span><Mark kind="limit" />busy</span><span><Mark kind="held" />backpressured</span><span><Mark kind="time" />awaits watermark</span><span><Mark kind="none" />idle</span></div>
          {at !== null && past && <span class="q">as it was {span(past.to - past.step * (past.series[0].in.length - 1 - at) > 0 ? d.now - (past.to - past.step * (past.series[0].in.length - 1 - at)) : 0)} ago</span>}</div>
        <Graph vertices={vertices} edges={d.job.edges ?? []} work={work} picked={closed ? undefined : picked?.id} onPick={openVertex} />
        {q.has('sample') && <Sample job={d.job} input={q.get('sample')!} now={d.now} />}
        {past && past.series.length > 0 && <><div class="h" style={{ marginTop: '24px' }}><h2>Backpressure over time</h2></div><Ribbons past={past} vertices={vertices} edges={d.job.edges ?? []} /></>}
      </section>
      {picked && !closed && <VertexPanel v={picked} w={work.get(picked.id)!} now={d.now} job={d.job} />}
    </div>
    <section>
      <div class="h"><h2>History</h2><span class="q wide">Point at a time to see the graph as it was then</span><div class="end"><SpanChoice job /></div></div>
      <div class="cols">
        <Plot title="Records read per second" past={past} values={reads} unit="rate" onPoint={point} />
        <Plot title="Watermark lag" past={past} values={behind} unit="span" onPoint={point} limit={d.holds?.kind === 'limit'} />
        <Plot title={picked ? `Busy time of ${picked.name}` : 'Busy time of the busiest vertex'} past={past} values={greatest(past, (s) => (!picked || s.id === picked.id ? s.busy : null))} unit="percent" onPoint={point} />
      </div>
    </section>
  </>
}

function then(v: Vertex, past: History, at: number): Work {
  const s = past.series.find((x) => x.id === v.id)
  if (!s || s.in[at] < 0) return { in: 0, out: 0, busy: 0, blocked: 0, kind: 'none', says: 'no data' }
  const w = { in: s.in[at], out: s.out[at], busy: s.busy[at], blocked: s.blocked[at] }
  return { ...w, ...(w.blocked >= lastHeld ? { kind: 'held', says: 'backpressured' } : w.busy > 0.8 ? { kind: 'limit', says: 'busy' } : { kind: 'none', says: w.busy > 0.5 ? 'busy' : 'mostly idle' }) } as Work
}

type Pick = (s: History['series'][0]) => number[] | null

function merge(past: History | undefined, of: Pick, how: (a: number, b: number) => number): number[] | undefined {
  let all: number[] | undefined
  for (const s of past?.series ?? []) {
    const v = of(s)
    if (v) all = all ? all.map((a, i) => (a < 0 ? v[i] : v[i] < 0 ? a : how(a, v[i]))) : [...v]
  }
  return all
}
const sum = (past: History | undefined, of: Pick) => merge(past, of, (a, b) => a + b)
const greatest = (past: History | undefined, of: Pick) => merge(past, of, Math.max)

function VertexPanel({ v, w, now, job }: { v: Vertex; w: Work; now: number; job: Job }) {
  const rates = v.subtasks.map((s) => Math.max(s.recent['records-in'], s.recent['records-out']))
  const most = Math.max(...rates)
  const mean = rates.reduce((a, b) => a + b, 0) / rates.length
  const late = v.subtasks.reduce((n, s) => n + s['late-dropped'], 0)
  const rejected = v.subtasks.reduce((n, s) => n + s.rejected, 0)
  const watermark = Math.min(...v.subtasks.map((s) => s.watermark))
  const lags = v.subtasks.flatMap((s) => s.splits ?? []).map((s) => s.lag?.pending ?? -1).filter((n) => n >= 0)
  const written = v.subtasks.reduce((n, s) => n + (s.written ?? 0), 0)
  const source = !(job.edges ?? []).some((e: Edge) => e.to === v.id)
  return <aside class="panel" aria-label="Vertex" tabIndex={-1} onKeyDown={(e) => e.key === 'Escape' && closeVertex()}>
    <div class="title"><Mark kind={w.kind} /><h2>{v.name}</h2><span class="q">× {v.parallelism}</span>
      <button type="button" class="btn icon" aria-label="Close" onClick={closeVertex}><Icon path="M1 1l8 8M9 1l-8 8" /></button></div>
    <p>{v.parallelism > 1 && skew(most, mean, rates.indexOf(most))}{late > 0 && ` ${plural(late, 'record')} arrived late.`}{rejected > 0 && ` ${plural(rejected, 'malformed record')} rejected.`}</p>
    <div class="scroll"><table><thead><tr><th>#</th><th>Node</th><th class="n">{source ? 'Read' : 'In'}</th><th>Busy, backpressured</th><th class="n">{source ? 'Watermark' : 'Inbox'}</th></tr></thead>
      <tbody>{v.subtasks.map((s) => <tr key={s.index}><td>{s.index + 1}</td><td class="cut" title={s.taskmanager}>{nodeName(s.taskmanager).replace('taskmanager', 'tm') || s.state.toLowerCase()}</td>
        <td class="n"><Rate of={source ? s.recent.read ?? 0 : s.recent['records-in']} /></td>
        <td style={{ width: '30%' }}><Load busy={s.busy} blocked={s.backpressured} limit={w.kind === 'limit'} /></td>
        <td class="n">{source ? eventTime(s.watermark, now) : <Cells on={s['inbox-frames']} of={s['inbox-limit']} />}</td></tr>)}</tbody></table></div>
    {v.parallelism > 1 && <SubtaskTotals v={v} now={now} />}
    <Operators v={v} now={now} />
    <HotKeys v={v} />
    <dl class="kv"><dt>Records in, out</dt><dd>{count(total(v, 'records-in'))}, {count(total(v, 'records-out') || written)}</dd>
      {written > 0 && <><dt>Records written</dt><dd>{count(written)}</dd></>}
      <dt>Network in, out</dt><dd>{size(total(v, 'bytes-in'))}, {size(total(v, 'bytes-out'))}</dd>
      {lags.length > 0 && <><dt>Pending at the source</dt><dd>{plural(lags.reduce((a, b) => a + b), 'record')}</dd></>}
      <dt>Watermark</dt><dd>{eventTime(watermark, now) || 'none yet'}{watermark > 0 && watermark < now && `, ${span(now - watermark)} behind`}</dd></dl>
    <div class="acts"><a class="btn" href={jobPage(job.id, 'profile', { vertex: v.id })}>Profile</a>
      <a class="btn" href={jobPage(job.id, 'trace')}>Trace a record</a><a class="btn" href={jobPage(job.id, 'actors')}>Actors</a><a class="btn" href={jobPage(job.id, 'logs', { actor: v.id })}>Logs</a></div>
  </aside>
}

/** What each subtask has done, and how far it is behind. */
function SubtaskTotals({ v, now }: { v: Vertex; now: number }) {
  return <div class="scroll"><table><thead><tr><th>#</th><th class="n">Records in</th><th class="n">out</th><th class="n">Network in, out</th><th class="n">Lag</th></tr></thead>
    <tbody>{v.subtasks.map((s) => {
      const pending = (s.splits ?? []).reduce((n, x) => n + Math.max(0, x.lag?.pending ?? 0), 0)
      return <tr key={s.index}><td>{s.index + 1}</td><td class="n">{count(s['records-in'])}</td><td class="n">{count(s['records-out'] || (s.written ?? 0))}</td><td class="n">{size(s['bytes-in'])}, {size(s['bytes-out'])}</td>
        <td class="n">{s.watermark > 0 && s.watermark < now && span(now - s.watermark)}{pending > 0 && <span class="sub">{plural(pending, 'record')}</span>}</td></tr>
    })}</tbody></table></div>
}

/** The operators of the chain: which one takes the time, and when each last passed a record on. */
function Operators({ v, now }: { v: Vertex; now: number }) {
  if (!v.operators) return null
  const timed = v.operators.some((o) => o.share)
  const ago = (at?: number) => (!at ? 'none yet' : now - at < 5000 ? 'now' : span(now - at) + ' ago')
  return <table class="result"><thead><tr><th style={{ width: '50%' }}>Operator</th><th class="n">Busy time</th><th class="n">Last output</th></tr></thead>
    <tbody>{v.operators.map((o) => <tr><td>{o.name}{o.sink?.destination && <span class="sub">{o.sink.destination}</span>}</td>
      <td class="n">{timed && percent(o.share ?? 0)}</td><td class="n">{ago(o.last ? o.received : o.emitted)}</td></tr>)}</tbody></table>
}

/** The keys with the most records, over all subtasks. */
function HotKeys({ v }: { v: Vertex }) {
  const all = v.subtasks.reduce((n, s) => n + s.recent['records-in'], 0)
  const keys = v.subtasks.flatMap((s) => (s['hot-keys'] ?? []).map((k) => ({ key: k.key, rate: k.share * s.recent['records-in'] }))).sort((a, b) => b.rate - a.rate).slice(0, 5)
  if (keys.length === 0 || all === 0) return null
  return <table class="result"><thead><tr><th style={{ width: '56%' }}>Hot keys (sampled)</th><th class="n">Records</th><th class="n">Share</th></tr></thead>
    <tbody>{keys.map((k) => <tr><td class="mono">{k.key}</td><td class="n"><Rate of={k.rate} /></td><td class="n">{percent(k.rate / all)}</td></tr>)}</tbody></table>
}

function total(v: Vertex, key: keyof Subtask['recent'] & keyof Subtask) { return v.subtasks.reduce((n, s) => n + s[key], 0) }

function skew(most: number, mean: number, index: number): string {
  if (mean < 1) return 'No records pass through it right now.'
  if (most > 1.25 * mean) return `Subtask ${index + 1} has ${(most / mean).toFixed(1)} times the average load: the keys are skewed.`
  return 'Its subtasks are evenly loaded.'
}

function Settings({ j }: { j: Job }) {
  return <section><div class="h"><h2>Job settings</h2></div>
    <dl class="kv"><dt>Restart strategy</dt><dd>{j.config['restart-strategy']}</dd>
      <dt>Key groups</dt><dd>{count(j['max-parallelism'])}</dd>
      {j.config['from-savepoint'] && <><dt>From savepoint</dt><dd><code>{j.config['from-savepoint']}</code></dd></>}
      {Object.entries({ ...j.config.params, ...j.config.settings }).map(([k, v]) => <><dt><code>{k}</code></dt><dd><code class="script">{v}</code></dd></>)}</dl></section>
}
