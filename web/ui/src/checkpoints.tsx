import { useState } from 'preact/hooks'
import type { Checkpoint, Checkpoints as All, Diagnosis, Finding, Job } from './api'
import { call, newKey, post, useLive } from './api'
import { count, percent, size, span, when } from './format'
import { Plot, SpanChoice, useHistory } from './history'
import { Answer, Choice, Empty, Mark } from './parts'
import { choose, jobPage, route } from './route'

export function Checkpoints({ d }: { d: Diagnosis }) {
  const { data: c } = useLive<All>(`weir/v1/jobs/${encodeURIComponent(d.job.id)}/checkpoints`)
  const past = useHistory(d.job, d.now)
  const series = past?.series.find((s) => s.id === 'checkpoints')
  if (!c) return null
  const measure = measures.find((m) => m.name === route.value.query.get('by')) ?? measures[0]
  const picked = c.history.find((k) => String(k.id) === route.value.query.get('checkpoint')) ?? c.history.find((k) => k.status !== 'IN_PROGRESS')
  return <>
    <Answer of={answer(c, d)} />
    {c.history.length === 0 ? <Empty title="There is no checkpoint yet."><span class="q">{c.settings.interval > 0 ? `One is taken every ${span(c.settings.interval)}.` : 'This job takes none by itself: press Savepoint.'}</span></Empty> : <>
      <section>
        <div class="h"><h2>The last {count(c.history.length)}</h2><div class="legend"><span><i class="m" style={{ borderRadius: 0 }} />completed</span><span><Mark kind="held" />in progress</span><span><Mark kind="fail" />failed</span></div>
          <div class="end"><Choice name="Height of the bars" of={measures.map((m) => [m.name, m.name])} value={measure.name} onChoose={(v) => choose('by', v)} /></div></div>
        <Bars of={[...c.history].reverse()} picked={picked?.id} now={d.now} by={measure} />
      </section>
      {picked && <One k={picked} d={d} />}
      {c.failed && <section><div class="h"><h2>Failed checkpoints</h2></div><table><tbody>{c.history.filter((k) => k.status === 'FAILED').slice(0, 10).map((k) =>
        <tr key={k.id}><td><a class="row" href={jobPage(d.job.id, 'checkpoints', { checkpoint: String(k.id) })}>{k.id}</a></td><td class="wrapany">{k.cause}</td><td class="n">{when(k.triggered, d.now)}</td></tr>)}</tbody></table></section>}
      <Savepoints of={c.history.filter((k) => k.savepoint && k.status === 'COMPLETED')} d={d} />
      <section><div class="h"><h2>History</h2><div class="end"><SpanChoice job /></div></div>
        <div class="cols"><Plot title="Duration" past={past} values={series?.out} unit="span" /><Plot title="Size" past={past} values={series?.in} unit="size" /></div></section>
      <section><div class="h"><h2>Settings</h2></div><dl class="kv"><dt>Interval</dt><dd>{c.settings.interval > 0 ? span(c.settings.interval) : 'on request only'}</dd>
        <dt>Timeout</dt><dd>{span(c.settings.timeout)}</dd><dt>Retained</dt><dd>{c.settings.retained}</dd><dt>Directory</dt><dd><code>{c.settings.storage}</code></dd></dl></section>
    </>}
  </>
}

/** A job that has ended can be started again from each of its savepoints, as it was submitted. */
function Savepoints({ of, d }: { of: Checkpoint[]; d: Diagnosis }) {
  const [error, fail] = useState('')
  const [key] = useState(newKey) // two clicks start one job
  const restore = async (k: Checkpoint) => {
    try {
      const { config: { program, executable, params, settings }, parallelism } = await call<Job>('weir/v1/jobs/' + encodeURIComponent(d.job.id))
      location.hash = jobPage((await post<{ id: string }>('weir/v1/jobs', { program, executable, params, settings, parallelism, key, 'from-savepoint': k.location })).id)
    } catch (e) { fail((e as Error).message) }
  }
  if (of.length === 0) return null
  return <section><div class="h"><h2>Savepoints</h2>{!d.job.ended && <span class="q">Stop the job to restore one</span>}</div>
    {error && <div class="banner" role="alert"><Mark kind="fail" /><span class="wrapany">{error}</span></div>}
    <table class="stack"><thead><tr><th>Location</th><th class="n">Taken</th><th class="n">Size</th><th /></tr></thead>
      <tbody>{of.map((k) => <tr key={k.id}><td class="all"><code class="wrapany">{k.location}</code></td><td class="n" data-l="Taken">{when(k.triggered, d.now)}</td><td class="n" data-l="Size">{size(k.size)}</td>
        <td class="n">{d.job.ended > 0 && <button type="button" class="btn" onClick={() => restore(k)}>Restore</button>}</td></tr>)}</tbody></table></section>
}

function took(k: Checkpoint, now: number): number {
  return (k.completed || k['failed-at'] || now) - k.triggered
}

/** What the height of a checkpoint's bar can show. */
const measures: { name: string; of: typeof took; say: (n: number) => string }[] = [
  { name: 'Duration', of: took, say: span },
  { name: 'Size', of: (k) => k.size, say: size },
  { name: 'Alignment', of: (k) => (k.vertices ?? []).flatMap((v) => v.parts ?? []).reduce((n, p) => Math.max(n, p.aligned), 0), say: span },
]

function answer(c: All, d: Diagnosis): Finding {
  const last = c.completed
  const counts = `${count(c.counts.completed)} completed and ${count(c.counts.failed)} failed.`
  if (!last) return { kind: c.failed ? 'fail' : 'none', subject: '', text: c.failed ? `No checkpoint has completed: ${c.failed.cause}` : 'No checkpoint has completed yet.', more: 'A failure now would restart the job from scratch.' }
  const back = span(d.now - last.triggered)
  const failing = c.failed && c.failed.id > last.id
  if (failing) return { kind: 'fail', subject: '', text: `The latest checkpoint failed: ${c.failed!.cause}`, more: `A failure now would replay ${back} of input. ${counts}` }
  const slow = slowest(last, d)
  return { kind: 'none', subject: '', text: `The last checkpoint took ${span(took(last, d.now))} and wrote ${size(last.size)}.`,
    more: `${d.job.ended ? '' : `A failure now would replay ${back} of input. `}${counts}${slow ? ` The slowest subtask was ${slow}.` : ''}` }
}

function slowest(k: Checkpoint, d: Diagnosis): string {
  let worst = { acked: 0, text: '' }
  for (const v of k.vertices ?? []) for (const p of v.parts ?? []) {
    if (p.acked > worst.acked) worst = { acked: p.acked, text: `${d.job.vertices?.find((x) => x.id === v.id)?.name ?? v.id} (${p.index + 1}/${v.subtasks})` }
  }
  return worst.text
}

function Bars({ of, picked, now, by }: { of: Checkpoint[]; picked?: number; now: number; by: typeof measures[0] }) {
  const top = Math.max(1, ...of.map((k) => by.of(k, now)))
  return <><div class="bars">
    <span class="y" style={{ top: 0 }}><span>{by.say(top)}</span></span><span class="y" style={{ top: '50%' }}><span>{by.say(top / 2)}</span></span>
    {of.map((k) => <a href="#" key={k.id} class={k.id === picked ? 'pick' : ''} title={`${k.id}: ${k.status === 'FAILED' ? 'failed' : by.say(by.of(k, now))}`} aria-label={`${k.id}: ${k.status === 'FAILED' ? 'failed' : by.say(by.of(k, now))}`}
      onClick={(e) => { e.preventDefault(); choose('checkpoint', String(k.id)) }}>
      {k.status === 'FAILED' ? <><Mark kind="fail" /><i class="x" /></> : <i class={k.status === 'IN_PROGRESS' ? 'k' : ''} style={{ height: `${Math.max(1.5, (100 * by.of(k, now)) / top)}%` }} />}</a>)}
  </div><div class="ticks"><span>{when(of[0].triggered, now)}</span><span>{when(of[of.length - 1].triggered, now)}</span></div></>
}

function One({ k, d }: { k: Checkpoint; d: Diagnosis }) {
  const total = Math.max(1, took(k, d.now))
  const name = k.savepoint ? 'Savepoint' : 'Checkpoint'
  return <section>
    <div class="h"><h2>{name} {k.id}</h2><span class="q">{when(k.triggered, d.now)}, {k.status === 'FAILED' ? 'failed after' : 'took'} {span(total)}, {size(k.size)}, {k.acknowledged} of {k.subtasks} subtasks</span></div>
    {k.cause && <div class="banner"><Mark kind="fail" /><span>{k.cause}</span></div>}
    {k.location && <p class="q">{k.discarded ? 'Its files are deleted; they were in' : 'In'} <code>{k.location}</code></p>}
    {(k.vertices ?? []).length > 0 && <div class="scroll"><table class="stack">
      <thead><tr><th>Vertex</th><th>Slowest subtask</th><th style={{ width: '32%' }}>0 s to {span(total)}</th><th class="n">Barrier delay</th><th class="n">Alignment</th><th class="n">Upload</th><th class="n">State</th></tr></thead>
      <tbody>{k.vertices!.map((v) => {
        const p = [...(v.parts ?? [])].sort((a, b) => b.acked - a.acked)[0]
        return <tr key={v.id}><td class="all"><b>{d.job.vertices?.find((x) => x.id === v.id)?.name ?? v.id}</b></td>
          <td data-l="Slowest subtask">{p && `${p.index + 1} of ${v.subtasks}`}</td>
          <td class="all">{p && <div class="gantt"><i class="k" style={{ left: 0, width: percent(p.barrier / total) }} /><i style={{ left: percent(p.barrier / total), width: percent((p.acked - p.barrier) / total) }} /></div>}</td>
          <td class="n" data-l="Barrier delay">{p && span(p.barrier)}</td><td class="n" data-l="Alignment">{p && span(Math.max(...v.parts!.map((x) => x.aligned)))}</td><td class="n" data-l="Upload">{p && span(p.wrote)}</td><td class="n" data-l="State">{size(v.size)}</td></tr>
      })}</tbody></table></div>}
  </section>
}
