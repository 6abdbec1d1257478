import { useState } from 'preact/hooks'
import { type Actor, post } from './api'
import { nodeName, size, span, stateText } from './format'

/** The queries among some actors, each with a button that ends it. */
export function Queries({ among }: { among: Actor[] }) {
  const [refusal, refuse] = useState('')
  const all = among.filter((a) => a.query)
  if (!all.length) return null
  const users = all.some((a) => a.query!.user)
  const cancel = async (a: Actor) => {
    try { await post(`weir/v1/actors/${encodeURIComponent(a.pid)}/kill`, { mode: 'stop' }); refuse('') } catch (e) { refuse((e as Error).message) }
  }
  return <section>
    <div class="h"><h2>Queries</h2></div>
    <div class="scroll"><table class="stack">
      <thead><tr><th style={{ width: '50%' }}>Query</th>{users && <th>User</th>}
        <th>State</th><th class="n">Time</th><th class="n">Memory</th><th class="n">Disk</th><th>Action</th></tr></thead>
      <tbody>{all.map((a) => {
        const q = a.query!
        return <tr key={a.pid}>
          <td class="all">{q.text ? <code class="wrapany" title={q.text}>{q.text.length > 300 ? q.text.slice(0, 300) + '…' : q.text}</code> : <span class="q">Only its user and admins see the text.</span>}
            <span class="sub">{a.name} on {nodeName(a.member)}</span></td>
          {users && <td data-l="User">{q.user}</td>}<td data-l="State">{stateText(a.state)}</td>
          <td class="n" data-l="Time">{span(Math.max(0, Date.now() - q.started))}</td>
          <td class="n" data-l="Memory">{size(q.memory)}</td><td class="n" data-l="Disk">{size(q.disk)}</td>
          <td>{q.text && <button type="button" class="btn danger" aria-label={'Cancel ' + a.name} onClick={() => cancel(a)}>Cancel</button>}</td></tr>
      })}</tbody></table></div>
    {refusal && <p role="status">{refusal}</p>}
  </section>
}
