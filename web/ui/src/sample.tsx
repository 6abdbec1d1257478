import { useEffect, useRef } from 'preact/hooks'
import { type Edge, type Job, useLive } from './api'
import { when } from './format'
import { Empty } from './parts'
import { choose } from './route'

/** The input that an edge leads to. The edges of a union share one. */
export const inputOf = (e: Edge) => `${e.to}.${e.input ?? 0}`

/** Some of the records that arrive at an input. Nodes sample only while this asks for them. */
export function Sample({ job, input, now }: { job: Job; input: string; now: number }) {
  const { data, error } = useLive<{ spans: { start: number; in?: string; subtask: number }[] }>(
    `weir/v1/jobs/${encodeURIComponent(job.id)}/traces?sample=${encodeURIComponent(input)}`)
  const box = useRef<HTMLElement>(null)
  useEffect(() => box.current!.focus(), [input])
  const to = job.vertices?.find((v) => input.startsWith(v.id + '.'))
  const records = data?.spans.filter((s) => s.in) ?? []
  const close = () => choose('sample', null)
  return <section aria-label="Sample" class="sample" tabIndex={-1} ref={box} onKeyDown={(e) => e.key === 'Escape' && close()}>
    <div class="h"><h2 class="wrapany">Sample of the input of “{to?.titles?.[0] ?? to?.name}”</h2>
      <div class="end"><button type="button" class="btn" onClick={close}>Close</button></div></div>
    {error || records.length === 0 ? <Empty title={error?.message ?? (job.ended ? 'The job has ended.' : 'Waiting for records …')} />
      : <div class="scroll"><table><thead><tr><th>Records</th><th class="n">Subtask</th><th class="n">Arrived</th></tr></thead>
        <tbody>{records.map((s) => <tr><td><pre class="script">{s.in}</pre></td><td class="n">{s.subtask + 1}</td>
          <td class="n">{when(s.start / 1000, now)}</td></tr>)}</tbody></table></div>}
  </section>
}
