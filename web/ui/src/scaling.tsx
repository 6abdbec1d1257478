import { useState } from 'preact/hooks'
import { type Job, useLive } from './api'
import { count, unqualified, when } from './format'
import { Answer, Empty, Mark, Question, Rate } from './parts'

interface VertexDecision {
  name: string; from: number; to: number; rate: number; demand: number; capacity: number; utilization: number; backlog: number
  limit?: string; reason?: string
}
interface Decision { time: number; action: string; vertices: VertexDecision[]; slots: number; error?: string }
interface View { mode: string; status: string; latest?: Decision; decisions: Decision[] }

export interface RescaleRequest { parallelism?: number; operators?: Record<string, number> }

/** Asks for the parallelism of the whole job, or of one vertex or operator. */
export function RescaleQuestion({ j, close, rescale }: { j: Job; close: () => void; rescale: (body: RescaleRequest, done: string) => void }) {
  const targets = [{ key: '', name: 'All operators', now: j.parallelism }]
  for (const v of j.vertices ?? []) {
    targets.push({ key: v.id, name: unqualified(v.name), now: v.parallelism })
    if ((v.operators?.length ?? 0) > 1) for (const o of v.operators!) targets.push({ key: o.name, name: `only ${unqualified(o.name)}`, now: v.parallelism })
  }
  const [at, pick] = useState(0)
  const [n, setN] = useState(j.parallelism)
  const target = targets[at] ?? targets[0]
  const submit = (e: Event) => {
    e.preventDefault()
    if (target.key === '') rescale({ parallelism: n }, `The job now runs with parallelism ${n}.`)
    else rescale({ operators: { [target.key]: n } }, `${target.name.replace(/^only /, '')} now runs with parallelism ${n}.`)
  }
  return <Question title={`Rescale ${j.name}?`} close={close}>
    <p>The job takes a checkpoint, loads it into the new slots while it still runs, and resumes from it.</p>
    <form class="acts" onSubmit={submit}>
      <input type="number" required min={1} max={j['max-parallelism'] || undefined} value={n} aria-label="Parallelism" onInput={(e) => setN(e.currentTarget.valueAsNumber)} />
      <select aria-label="Operators" style={{ maxWidth: '16em' }} value={at} onChange={(e) => { pick(e.currentTarget.selectedIndex); setN(targets[e.currentTarget.selectedIndex].now) }}>
        {targets.map((t, i) => <option value={i}>{t.name}</option>)}</select>
      <button class="btn main">Rescale</button><button type="button" class="btn" onClick={close}>Close</button></form></Question>
}

const modes: Record<string, string> = {
  off: 'The autoscaler is off', advice: 'The autoscaler only gives advice', autoscaler: 'The autoscaler is on',
  reactive: 'The job is in reactive mode', requirements: 'The job follows its resource requirements',
}
const actions: Record<string, string> = { rescale: 'Rescaled', advise: 'Advice', hold: 'Held' }

export function Scaling({ job, now }: { job: Job; now: number }) {
  const { data: view, error } = useLive<View>(`weir/v1/jobs/${encodeURIComponent(job.id)}/autoscaler`, 2000)
  if (!view) return error ? <Empty title={error.message} /> : null
  return <>
    <Answer of={{ kind: 'none', subject: '', text: `${modes[view.mode] ?? view.mode}: ${view.status}.` }} />
    {view.latest && view.latest.time !== view.decisions[0]?.time && <Numbers title="Latest evaluation" d={view.latest} now={now} />}
    {view.decisions.map((d) => <Numbers key={d.time} title={d.error ? 'Failed' : actions[d.action] ?? d.action} d={d} now={now} />)}
    {!view.latest && view.decisions.length === 0 && <Empty title="No decision to show." />}
  </>
}

function Numbers({ title, d, now }: { title: string; d: Decision; now: number }) {
  return <section>
    <div class="h"><h2>{title}</h2><span class="q">{when(d.time, now)}</span></div>
    {d.error && <p><Mark kind="fail" /> {d.error}</p>}
    <div class="scroll"><table>
      <thead><tr><th>Vertex</th><th class="n">Parallelism</th><th class="n">Rate</th><th class="n">Backlog</th><th class="n">Demand</th><th class="n">Capacity</th><th class="n">Utilization</th><th>Reason</th></tr></thead>
      <tbody>{d.vertices.map((v) => <tr><td class="cut" title={v.name}>{unqualified(v.name)}</td><td class="n">{v.from === v.to ? v.from : <b>{v.from} → {v.to}</b>}</td>
        <td class="n"><Rate of={v.rate} /></td><td class="n">{v.backlog >= 0 && count(v.backlog)}</td><td class="n"><Rate of={v.demand} /></td>
        <td class="n">{v.capacity > 0 && <Rate of={v.capacity} />}</td><td class="n">{Math.round(100 * v.utilization)}%</td>
        <td class="wrapany" style={{ whiteSpace: 'normal' }}>{v.limit && <Mark kind="limit" />} {v.reason}</td></tr>)}</tbody></table></div>
  </section>
}
