import { useEffect, useRef, useState } from 'preact/hooks'
import { type Finding, type Job, call, newKey, useLive } from './api'
import { nodeName, span, unqualified, when } from './format'
import { Answer, Empty } from './parts'
import { choose, jobPage, route } from './route'

// web/trace.go has the same in Go.
interface Span {
  trace: string; id: string; parent?: string; name: string; start: number; end: number; waited: number; 'waited-for'?: string; links?: string[]
  in?: string; key?: string; out?: string; state?: { name: string; before: string; after: string }[]; note?: string; outcome?: string; subtask: number; member: string
}
interface Spans { found?: string; spans: Span[]; complete?: boolean }

const lookFor = 60_000
const micros = (us: number) => (us < 1000 ? `${Math.max(0, us)}\u00a0µs` : span(us / 1000))

/** The way of one record, with where it waited. */
export function Trace({ job }: { job: Job }) {
  const id = route.value.query.get('trace') ?? ''
  const base = `weir/v1/jobs/${encodeURIComponent(job.id)}/traces`
  const { data, error } = useLive<Spans>(base + '?trace=' + encodeURIComponent(id))
  const [says, say] = useState('')
  const searching = useRef('')
  useEffect(() => () => { searching.current = '' }, [])
  const follow = async (form: FormData) => {
    const request = searching.current = newKey()
    const query = new URLSearchParams({ request, key: String(form.get('key')).trim(), where: String(form.get('where')).trim() })
    say('Waiting for the record …')
    for (const end = Date.now() + lookFor; Date.now() < end; await new Promise((r) => setTimeout(r, 300))) {
      try {
        const { found } = await call<Spans>(`${base}?${query}`)
        if (searching.current !== request) return
        if (found) { say(''); choose('trace', found); return }
      } catch (e) { say((e as Error).message); return }
    }
    say('No matching record arrived within a minute.')
  }
  // Nodes forget old spans. What the page has seen of a trace stays.
  const seen = useRef({ id, way: new Map<string, Span>(), complete: false })
  if (seen.current.id !== id) seen.current = { id, way: new Map(), complete: false }
  if (id && data?.spans.length) {
    for (const s of data.spans) { seen.current.way.delete(s.id); seen.current.way.set(s.id, s) }
    seen.current.complete = !!data.complete
  }
  const way = [...seen.current.way.values()]
  return <>
    <Answer of={way.length > 0 ? answer(way, seen.current.complete) : { kind: 'none', subject: '', text: 'Where did this one record go?', more: 'Trace the next record from its source to the committed result.' }} />
    {!job.ended && <form class="acts" style={{ marginBottom: '24px' }} onSubmit={(e) => { e.preventDefault(); follow(new FormData(e.currentTarget)) }}>
      <input name="key" aria-label="Key" placeholder="Any key" /><input name="where" aria-label="Condition" placeholder="Condition: price > 100" />
      <button class="btn main">Trace the next record</button>{says && <span role="status">{says}</span>}</form>}
    {way.length > 0 ? <Way of={way} /> : !data ? error && <Empty title={error.message} />
      : id ? <Empty title="No node remembers this trace."><span class="q">Nodes keep their newest spans only. A collector (<code>traces.reporter</code>) keeps all.</span></Empty>
        : <Recent of={data.spans} job={job} />}
  </>
}

function answer(way: Span[], complete: boolean): Finding {
  const all = micros(Math.max(...way.map((s) => s.end)) - way[0].start)
  const longest = way.reduce((a, b) => (b.waited > a.waited ? b : a))
  const last = way.at(-1)!
  const text = !complete ? `This record is at ${last.name}${last.note ? ': ' + last.note : ''}.`
    : way.some((s) => s.outcome === 'written' || s.outcome === 'committed') ? `This record took ${all} to its result.` : `This record ended at ${last.name}${last.note ? ': ' + last.note : ''}.`
  const waited = longest.waited > 0 ? ` Its longest wait was ${micros(longest.waited)}, ${longest['waited-for']}.` : ''
  return { kind: 'none', subject: '', text, more: `Processing took ${micros(way.reduce((n, s) => n + s.end - s.start, 0))}.${waited}` }
}

function Way({ of: way }: { of: Span[] }) {
  return <section><ol class="way">{way.map((s, i) => <>
    {s.waited > 0 && <li class={'wait' + (/window|timer|watermark/.test(s['waited-for'] ?? '') ? ' t' : '')}><time /><span class="dot" /><div><b class="nb">{micros(s.waited)}</b><span>{s['waited-for']}</span></div></li>}
    <li><time>+ {micros(s.start - way[0].start)}</time><span class="dot" />
      <div><h3 class="wrapany">{s.name} {s.outcome && <span class={'outcome ' + s.outcome}>{s.outcome}</span>}</h3>
        <span class="sub">subtask {s.subtask + 1}, on {nodeName(s.member)}{s.end > s.start && `, took ${micros(s.end - s.start)}`}</span>
        {i > 0 && s.parent !== way[i - 1].id && <span class="sub">after {way.find((p) => p.id === s.parent)?.name}</span>}</div>
      <div class="val">{s.in && s.in !== way[i - 1]?.out && <><span class="lbl">In</span>{s.in}</>}
        {s.out && (s.out === s.in ? <span class="lbl">passed on unchanged</span> : <><span class="lbl">{i > 0 ? 'Out' : 'Read'}</span>{s.out}</>)}
        {s.note && <span class="lbl">{s.note}</span>}{s.links && <span class="lbl">{s.links.length + 1} traced records are part of this result</span>}</div>
      <div class="val">{(s.key || s.state) && <span class="lbl">{s.state ? 'State of its key' : 'Key'} {s.key}</span>}
        {s.state?.map((c) => <div>{c.name}: {c.before === c.after ? c.before || 'empty' : <><del>{c.before || 'empty'}</del>{c.before.length > 40 && <br />} → <ins>{c.after || 'empty'}</ins></>}</div>)}</div></li></>)}</ol></section>
}

function Recent({ of, job }: { of: Span[]; job: Job }) {
  const [held, hold] = useState<Span[] | null>(null) // rows keep their places while they are pointed at
  if (of.length === 0) return <Empty title="No record has been traced yet."><span class="q"><code>weir.trace.every</code> traces one in N records continuously.</span></Empty>
  return <div class="scroll" onMouseEnter={() => hold(of)} onMouseLeave={() => hold(null)}><table><thead><tr><th>Record</th><th class="n">Read at</th></tr></thead>
    <tbody>{(held ?? of).map((s) => <tr key={s.id}><td><a class="row" href={jobPage(job.id, 'trace', { trace: s.trace })}>{unqualified(s.name)}</a><span class="sub wrapany mono">{s.out}</span></td>
      <td class="n">{when(s.start / 1000, Date.now())}</td></tr>)}</tbody></table></div>
}
