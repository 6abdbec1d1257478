import { useState } from 'preact/hooks'
import { type Actor, type Finding, type Glance, post, titleOf, useLive } from './api'
import { nodeName, plural, span } from './format'
import { Answer, Cells, Choice, Empty, Icon, Load } from './parts'
import { Queries } from './queries'
import { choose, route } from './route'

interface Answered { actors: Actor[]; errors?: Record<string, string> }

const filters: [string, string][] = [['', 'All'], ['busy', 'Busy or backpressured'], ['restarted', 'Restarted']]

export function Actors({ job, jobs }: { job?: string; jobs?: Glance[] }) {
  const { data, error } = useLive<Answered>('weir/v1/actors')
  const [folded, fold] = useState(new Set<string>())
  const picked = route.value.query.get('actor')
  const pick = (pid: string) => choose('actor', pid)
  if (!data) return error ? <Empty title={error.message} /> : null
  const filter = route.value.query.get('show') ?? ''
  const all = data.actors.filter((a) => !job || a.job === job)
  const parents = new Map(all.map((a) => [a.pid, a]))
  const withChildren = new Set(all.map((a) => a.parent))
  const depth = (a: Actor): number => { const p = parents.get(a.parent ?? ''); return p ? depth(p) + 1 : 0 }
  const hidden = (a: Actor): boolean => { const p = a.parent ? parents.get(a.parent) : undefined; return !!p && (folded.has(p.pid) || hidden(p)) }
  const shown = all.filter((a) => (filter === 'busy' ? Math.max(a.busy, a.backpressured) > 0.5 : filter === 'restarted' ? a.restarts > 0 : !hidden(a)))
  const now = Date.now()
  const about = (a: Actor) => {
    if (job) return depth(a) === 0 && `${a.kind} on ${nodeName(a.member)}`
    const of = a.kind !== 'subtask' && jobs?.find((j) => j.id === a.job)
    return of && `${a.kind}: ${titleOf(of)}`
  }
  return <>
    <Answer of={answer(all)} />
    {data.errors && <p class="q">No answer from {Object.keys(data.errors).join(', ')}.</p>}
    <Queries among={all} />
    <section>
      <div class="h"><h2>Tree</h2><div class="end"><Choice name="Actors" of={filters} value={filter} onChoose={(v) => choose('show', v)} /></div></div>
      <div class="scroll"><table class="tree"><thead><tr><th>Actor</th><th>State</th><th class="n">Mailbox</th><th class="n">Held</th><th class="n">Credit</th><th>Busy or backpressured</th><th class="n">Restarts</th><th>Last message</th></tr></thead>
        <tbody>{shown.map((a) => {
          const children = withChildren.has(a.pid)
          return <><tr key={a.pid} class={a.pid === picked ? 'pick' : ''} onClick={() => pick(a.pid === picked ? '' : a.pid)}>
            <td><div class="branch" style={{ '--depth': filter ? 0 : depth(a) }}>
              {children && !filter ? <button type="button" class="tw" aria-label={folded.has(a.pid) ? 'Unfold' : 'Fold'} aria-expanded={!folded.has(a.pid)} onClick={(e) => {
                e.stopPropagation(); const f = new Set(folded); if (!f.delete(a.pid)) f.add(a.pid); fold(f)
              }}><Icon path={folded.has(a.pid) ? 'M3 1l4 4-4 4' : 'M1 3l4 4 4-4'} size={9} /></button> : <span class="tw" />}
              <button type="button" class="plain" aria-expanded={a.pid === picked}>{a.parent ? a.name : <b>{a.name}</b>}
                <span class="q"> {about(a)}</span></button></div></td>
            <td>{a.state.charAt(0) + a.state.slice(1).toLowerCase()}</td><td class={'n' + (a.mailbox ? '' : ' o0')}>{a.mailbox}</td>
            <td class="n">{a['held-lanes'] > 0 && `${a['held-lanes']}/${a.lanes}`}</td><td class="n">{a.outputs > 0 && a.credit}</td>
            <td style={{ width: '130px' }}>{a.kind === 'subtask' && <Load busy={a.busy} blocked={a.backpressured} />}</td>
            <td class={'n' + (a.restarts ? '' : ' o0')}>{a.restarts}</td><td class="q nb">{a.last && `${a.last}, ${span(Math.max(0, now - a['last-time']))} ago`}</td></tr>
            {a.pid === picked && <tr><td colSpan={8}><Break a={a} /></td></tr>}</>
        })}</tbody></table></div>
    </section>
  </>
}

function answer(all: Actor[]): Finding {
  const starved = all.filter((a) => a.outputs > 0 && a.credit === 0).length
  const failed = all.filter((a) => a.state === 'FAILED').length
  const nodes = new Set(all.map((a) => a.member)).size
  const text = `${plural(all.length, 'actor')} on ${plural(nodes, 'node')}. `
  if (failed) return { kind: 'fail', subject: '', text: text + `${plural(failed, 'actor')} ${failed > 1 ? 'have' : 'has'} failed and ${failed > 1 ? 'wait' : 'waits'} for a supervisor.` }
  if (starved) return { kind: 'held', subject: '', text: text + `${plural(starved, 'subtask')} ${starved > 1 ? 'have' : 'has'} no credit: a downstream mailbox is full.` }
  return { kind: 'none', subject: '', text: text + 'No mailbox is full.' }
}

interface Detail {
  inputs?: { from: string; frames: number; limit: number; held: boolean; ended: boolean }[]
  channels?: { to: string; credit: number; waiting: number }[]
  history?: { cause: string }[]
}

/** What waits in each lane of an actor's mailbox, and the credit of each of its channels. */
function Lanes({ pid }: { pid: string }) {
  const d = useLive<Detail>('weir/v1/actors/' + encodeURIComponent(pid)).data
  return <>
    {!!d?.inputs?.length && <table class="result"><thead><tr><th>Lane from</th><th>Queued frames</th></tr></thead>
      <tbody>{d.inputs.map((l) => <tr><td>{l.from}</td><td><Cells on={l.frames} of={l.limit} /> {l.held && 'held by a barrier'}{l.ended && 'ended'}</td></tr>)}</tbody></table>}
    {!!d?.channels?.length && <table class="result"><thead><tr><th>Channel to</th><th>Credit</th><th>Frames without credit</th></tr></thead>
      <tbody>{d.channels.map((c) => <tr><td>{c.to}</td><td>{c.credit}</td><td>{c.waiting}</td></tr>)}</tbody></table>}
    {!!d?.history?.length && <p class="wrapany">Its last restart: {d.history.at(-1)!.cause}</p>}
  </>
}

/** Breaking an actor on purpose shows how the job recovers. */
function Break({ a }: { a: Actor }) {
  const [said, say] = useState('')
  const kill = async (mode: string) => {
    try { await post(`weir/v1/actors/${encodeURIComponent(a.pid)}/kill`, { mode, ...(mode === 'hang' ? { for: '5s' } : {}) }); say('The fault was injected.') } catch (e) { say((e as Error).message) }
  }
  return <div class="panel"><code class="wrapany">{a.pid}</code><Lanes pid={a.pid} /><p>Inject a fault to see how its supervisor recovers:</p>
    <span class="acts"><button type="button" class="btn danger" onClick={() => kill('panic')}>Panic</button><button type="button" class="btn danger" onClick={() => kill('stop')}>Stop</button>
      <button type="button" class="btn" onClick={() => kill('hang')}>Hang for 5 s</button></span>{said && <p role="status">{said}</p>}</div>
}
