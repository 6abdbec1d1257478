import type { Diagnosis, Finding, Split, Vertex, Wait } from './api'
import { count, eventTime, noTime, nodeName, span, unqualified, when } from './format'
import { Answer, Empty, Mark } from './parts'
import { jobPage } from './route'

/** Why results are missing: a stalled watermark, an operator that drops all records, or output that is not committed yet. */
export function Why({ d }: { d: Diagnosis }) {
  const worst = d.waits.find((w) => w.holder)
  const h = worst?.holder
  return <>
    <Answer of={answer(d, worst)}><code class="cmd wide">weir why {d.job.id}</code></Answer>
    <Findings title="Checkpoints, disks and sources" of={d.faults} job={d.job.id} />
    <Findings title="Operators that emit nothing" of={d['dead-ends']} job={d.job.id} />
    <Findings title="When output becomes visible" of={d.outputs} job={d.job.id} />
    {(d.job.vertices ?? []).map((v) => <Lanes v={v} now={d.now} holder={h} />)}
    {h && <section><div class="h"><h2>What to do</h2></div><ol class="ways">{h.release.map((text) => {
      const [title, ...rest] = text.split('\n')
      const code = rest.filter((l) => l.startsWith('\t')).map((l) => l.slice(1).replace(/^node /, 'weir ')).join('\n')
      return <li><h3>{title}</h3><p>{rest.filter((l) => !l.startsWith('\t')).join(' ')}</p>{code && <pre>{code}</pre>}</li>
    })}</ol></section>}
    <section>
      <div class="h"><h2>Operators that wait for the watermark</h2></div>
      {d.waits.length === 0 ? <Empty title="No operator of this job waits for the watermark." />
        : <div class="scroll"><table class="stack">
          <thead><tr><th>Operator</th><th>Waits for</th><th class="n">Watermark</th><th class="n">Lag</th><th>Held back by</th></tr></thead>
          <tbody>{d.waits.map((w) => <tr>
            <td class="all"><a class="row" href={jobPage(d.job.id, '', { vertex: w.vertex })}>{unqualified(w.step)}</a><span class="sub">{w.kind}</span></td>
            <td data-l="Waits for">{w.next !== undefined && w.next > noTime / 2 ? <>{when(w.next, d.now)}{w.waiting ? <span class="sub">the next of {count(w.waiting)}</span> : null}</> : <span class="q">nothing pending</span>}</td>
            <td class="n" data-l="Watermark">{eventTime(w['event-time'], d.now) || 'none yet'}</td>
            <td class="n" data-l="Lag">{w.behind >= 0 && span(w.behind)}</td>
            <td data-l="Held back by">{w.holder ? <><span class="time-t"><Mark kind="time" /> {w.holder.name}{w.holder.split && `, ${w.holder.split}`}</span><span class="sub">{w.holder.why}</span><span class="sub">subtask {w.holder.subtask} on {nodeName(w.holder.taskmanager ?? '')}</span></> : 'nothing'}</td></tr>)}</tbody></table></div>}
    </section>
  </>
}

function Findings({ title, of, job }: { title: string; of?: Finding[]; job: string }) {
  if (!of) return null
  return <section><div class="h"><h2>{title}</h2></div><table><tbody>{of.map((f) => <tr><td class="wrapany">
    {f.vertex ? <a class="row" href={jobPage(job, '', { vertex: f.vertex })} title={f.subject}>{f.subject}</a> : f.subject} {f.text}
    {f.more && <span class="sub">{unqualified(f.more)}</span>}</td></tr>)}</tbody></table></section>
}

function answer(d: Diagnosis, w?: Wait) {
  const h = w?.holder
  if (d.answer.kind === 'fail') return d.answer
  if (h) return { kind: 'time' as const, subject: w.step, text: `waits because ${h.name}${h.split ? ` (${h.split})` : ''} ${h.why}.`, more: w['event-time'] > d.now ? '' : 'The watermark is that of the slowest input, and nothing fires until it advances. No data is lost.' }
  if (d.job.state === 'RUNNING' && (d.answer.kind !== 'none' || d.answer.subject)) return d.answer
  if (d.outputs?.[0].more) return d.outputs[0] // a file that has not rolled
  if (d.job.state !== 'RUNNING') return { kind: 'none' as const, subject: '', text: `The job is not running: it is ${d.job.state.toLowerCase().replaceAll('_', ' ')}.`, more: d.job.reason }
  return { kind: 'none' as const, subject: '', text: 'No operator waits for a silent input.', more: 'A window emits its result when the watermark passes its end.' }
}

const shown = 24

/** How far the splits of a source are, the slowest first. */
function Lanes({ v, now, holder }: { v: Vertex; now: number; holder?: Wait['holder'] }) {
  const all: (Split & { subtask: number; node: string })[] = v.subtasks.flatMap((s) => (s.splits ?? []).map((x) => ({ ...x, subtask: s.index + 1, node: s.taskmanager })))
  const known = all.filter((s) => s.watermark > noTime / 2 && s.watermark < -noTime / 2)
  if (all.length === 0 || known.length === 0 && holder?.vertex !== v.id) return null // a source without watermarks has nothing to show
  const newest = Math.max(...known.map((s) => s.watermark))
  const oldest = Math.min(...known.map((s) => s.watermark))
  const from = oldest - Math.max(1000, (newest - oldest) * 0.08)
  const at = (t: number) => (t <= noTime / 2 ? '0%' : `${(Math.min(1, (t - from) / (newest - from || 1)) * 92).toFixed(1)}%`)
  all.sort((a, b) => a.watermark - b.watermark)
  return <section>
    <div class="h"><h2>Watermarks of the splits of <i>{v.name}</i></h2><span class="q">{all.length > shown && `the slowest ${shown} of ${count(all.length)}`}</span></div>
    <div class="lanes" style={{ '--stands': at(oldest), '--next': '200%', '--now': '92%' }}>
      <span /><div class="heads">{newest - oldest > 1000 && <span style={{ left: at(oldest) }} class="time-t">{eventTime(oldest, now)}</span>}<span class={newest - oldest > 1000 ? 'wide' : ''} style={{ left: '92%', transform: 'translateX(-100%)' }}>{known.length > 0 && eventTime(newest, now)}</span></div><span class="q small wide">Last record</span>
      {all.slice(0, shown).map((s) => {
        const mute = holder?.split === s.id && holder.vertex === v.id
        return <>
          <span class="cut" title={`subtask ${s.subtask}, ${s.node}`}>{mute ? <b class="time-t">{s.id}</b> : s.id}</span>
          <div class={'lane' + (mute ? ' mute' : '')} style={{ '--to': at(s.watermark) }}><b />{mute && s.moved > 0 && !s.idle && now - s.moved > 5000 && <em>silent for {span(now - s.moved)}</em>}{s.idle && <em class="q">idle</em>}</div>
          <span class="q wide">{s.moved > 0 ? when(s.moved, now) : s.lag?.records ? 'filtered out' : 'none yet'}{s.lag && <>, {count(s.lag['per-second'])}/s{s.lag.pending >= 0 && `, ${count(s.lag.pending)} pending`}</>}</span></>
      })}
    </div>
  </section>
}
