import type { Diagnosis, Split, Vertex, Wait } from './api'
import { count, eventTime, label, noTime, nodeName, span, unqualified, when } from './format'
import { Answer, Empty, Mark } from './parts'
import { jobPage } from './route'

/** Who holds event time back, since when, and what would release it. */
export function Why({ d }: { d: Diagnosis }) {
  const worst = d.waits.find((w) => w.holder)
  const h = worst?.holder
  return <>
    <Answer of={answer(d, worst)}><code class="cmd wide">node why {d.job.id}</code></Answer>
    {(d.job.vertices ?? []).map((v) => <Lanes v={v} now={d.now} holder={h} />)}
    {h && <section><div class="h"><h2>What would release it</h2></div><ol class="ways">{h.release.map((text) => {
      const [title, ...rest] = text.split('\n')
      const code = rest.filter((l) => l.startsWith('\t')).map((l) => l.slice(1)).join('\n')
      return <li><h3>{title}</h3><p>{rest.filter((l) => !l.startsWith('\t')).join(' ')}</p>{code && <pre>{code}</pre>}</li>
    })}</ol></section>}
    <section>
      <div class="h"><h2>All steps that wait for event time</h2></div>
      {d.waits.length === 0 ? <Empty title="No step of this job waits for event time."><span class="q">What comes in goes on at once. If nothing comes out, look at <a href={jobPage(d.job.id)}>the graph</a>: where do the records end?</span></Empty>
        : <div class="scroll"><table class="stack">
          <thead><tr><th>Step</th><th>Waits for</th><th class="n">Event time</th><th class="n">Behind the clock</th><th>Held back by</th></tr></thead>
          <tbody>{d.waits.map((w) => <tr>
            <td class="all"><a class="row" href={jobPage(d.job.id, '', { vertex: w.vertex })}>{unqualified(w.step)}</a><span class="sub">{w.kind}</span></td>
            <td data-l="Waits for">{w.next !== undefined && w.next > noTime / 2 ? <>{when(w.next, d.now)}{w.waiting ? <span class="sub">the next of {count(w.waiting)}</span> : null}</> : <span class="q">no result waits</span>}</td>
            <td class="n" data-l="Event time">{eventTime(w['event-time'], d.now) || 'has not begun'}</td>
            <td class="n" data-l="Behind the clock">{w.behind >= 0 && span(w.behind)}</td>
            <td data-l="Held back by">{w.holder ? <><span class="time-t"><Mark kind="time" /> {label(w.holder.name)}{w.holder.split && `, ${w.holder.split}`}</span><span class="sub">{w.holder.why}</span><span class="sub">subtask {w.holder.subtask} on {nodeName(w.holder.taskmanager ?? '')}</span></> : 'nothing'}</td></tr>)}</tbody></table></div>}
    </section>
  </>
}

function answer(d: Diagnosis, w?: Wait) {
  const h = w?.holder
  if (h) return { kind: 'time' as const, subject: w.step, text: `waits, because ${label(h.name)}${h.split ? ` (${h.split})` : ''} ${h.why}.`, more: w['event-time'] > d.now ? '' : 'Event time is that of the slowest input, so nothing fires before it has moved on. Nothing is lost.' }
  if (d.job.state === 'RUNNING' && d.answer.kind !== 'none') return d.answer
  if (d.job.state !== 'RUNNING') return { kind: 'none' as const, subject: '', text: `The job does not run: it is ${d.job.state.toLowerCase().replaceAll('_', ' ')}.`, more: d.job.reason }
  return { kind: 'none' as const, subject: '', text: 'Event time moves on: no step waits for an input that is silent.', more: 'A window gives its result when event time passes its end; sinks show theirs with the next checkpoint.' }
}

const shown = 24

/** How far the splits of a source are, the slowest first. */
function Lanes({ v, now, holder }: { v: Vertex; now: number; holder?: Wait['holder'] }) {
  const all: (Split & { subtask: number; node: string })[] = v.subtasks.flatMap((s) => (s.splits ?? []).map((x) => ({ ...x, subtask: s.index + 1, node: s.taskmanager })))
  const known = all.filter((s) => s.watermark > noTime / 2 && s.watermark < -noTime / 2)
  if (all.length === 0) return null
  const newest = Math.max(...known.map((s) => s.watermark))
  const oldest = Math.min(...known.map((s) => s.watermark))
  const from = oldest - Math.max(1000, (newest - oldest) * 0.08)
  const at = (t: number) => (t <= noTime / 2 ? '0%' : `${(Math.min(1, (t - from) / (newest - from || 1)) * 92).toFixed(1)}%`)
  all.sort((a, b) => a.watermark - b.watermark)
  return <section>
    <div class="h"><h2>How far each split of <i>{label(v.name)}</i> is</h2><span class="q">in event time{all.length > shown && `, the slowest ${shown} of ${count(all.length)}`}</span></div>
    <div class="lanes" style={{ '--stands': at(oldest), '--next': '200%', '--now': '92%' }}>
      <span /><div class="heads">{newest - oldest > 1000 && <span style={{ left: at(oldest) }} class="time-t">{eventTime(oldest, now)}</span>}<span class={newest - oldest > 1000 ? 'wide' : ''} style={{ left: '92%', transform: 'translateX(-100%)' }}>{known.length > 0 && eventTime(newest, now)}</span></div><span class="q small wide">Last record</span>
      {all.slice(0, shown).map((s) => {
        const mute = holder?.split === s.id && holder.vertex === v.id
        return <>
          <span class="cut" title={`subtask ${s.subtask}, ${s.node}`}>{mute ? <b class="time-t">{s.id}</b> : s.id}</span>
          <div class={'lane' + (mute ? ' mute' : '')} style={{ '--to': at(s.watermark) }}><b />{mute && s.moved > 0 && !s.idle && now - s.moved > 5000 && <em>silent for {span(now - s.moved)}</em>}{s.idle && <em class="q">idle: it holds nothing back</em>}</div>
          <span class="q wide">{s.moved > 0 ? when(s.moved, now) : 'none yet'}{s.lag && <>, {count(s.lag['per-second'])}/s{s.lag.pending >= 0 && `, ${count(s.lag.pending)} wait`}</>}</span></>
      })}
    </div>
  </section>
}
