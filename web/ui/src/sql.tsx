import { useEffect, useRef, useState } from 'preact/hooks'
import { paused, request } from './api'
import { count, plural, unqualified } from './format'
import { Choice, Empty, Mark } from './parts'
import { jobPage } from './route'

// One line of the answer: web/sql.go has the same in Go.
interface Row { op: string; values: (string | null)[] }
interface Message { plan?: string; columns?: { name: string; type: string }[]; rows?: Row[]; job?: string; note?: string; error?: string }

const shownRows = 200
/** Of a larger result the oldest rows are forgotten. */
const keptRows = 50_000
/** Milliseconds from one drawing of a result to the next. */
const drawEvery = 500

const example = `CREATE TEMPORARY TABLE dice (eyes INT) WITH (
  'connector' = 'datagen', 'rows-per-second' = '5',
  'fields.eyes.min' = '1', 'fields.eyes.max' = '6');

SELECT eyes, COUNT(*) AS throws FROM dice GROUP BY eyes;`

/** What a script has given so far. The table is what the changes add up to; an updated row keeps its place. */
class Run {
  last: Message = {}
  said: Message[] = []
  table = new Map<number, Row>()
  changes: Row[] = []
  forgotten = 0
  running = true
  readonly quit = new AbortController()
  private places = new Map<string, number[]>()
  private updated?: number
  private next = 0

  take(m: Message) {
    this.last = { ...this.last, ...m }
    if (m.job || m.note) this.said.push(m)
    if (m.columns) { this.table.clear(); this.places.clear(); this.changes = []; this.forgotten = 0 }
    for (const row of m.rows ?? []) this.change(row)
    this.changes = this.changes.concat(m.rows ?? []).slice(-shownRows)
    this.settle()
    for (const row of this.table.values()) {
      if (this.table.size <= keptRows) break
      this.change({ ...row, op: '-D' })
      this.settle()
      this.forgotten++
    }
  }

  private change(row: Row) {
    const key = JSON.stringify(row.values)
    const places = this.places.get(key) ?? []
    if (row.op.startsWith('-')) {
      this.settle()
      this.updated = places.shift()
    } else {
      const place = this.updated ?? this.next++
      this.updated = undefined
      places.push(place)
      this.table.set(place, row)
    }
    if (places.length > 0) this.places.set(key, places)
    else this.places.delete(key)
  }

  /** Removes a row that was taken away, as no other has come in its place. */
  private settle() {
    if (this.updated !== undefined) this.table.delete(this.updated)
    this.updated = undefined
  }

  async read(script: string) {
    try {
      const answer = await request('weir/v1/sql', { method: 'POST', body: JSON.stringify({ script }), signal: this.quit.signal })
      const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader()
      for (let rest = '', part = await reader.read(); !part.done; part = await reader.read()) {
        const lines = (rest + part.value).split('\n')
        rest = lines.pop()!
        for (const line of lines) this.take(JSON.parse(line))
        await new Promise((r) => setTimeout(r, 20)) // a fast query waits, and the page stays usable
      }
    } catch (e) {
      if (!this.quit.signal.aborted) this.take({ error: (e as Error).message })
    }
    this.running = false
  }
}

/** An editor for a script, with its live result and its plan. The script may have passwords: it stays in this tab. */
export function Sql() {
  const [script, edit] = useState(sessionStorage.getItem('sql') ?? example)
  const [drawn, draw] = useState(0)
  const current = useRef<Run | null>(null)
  useEffect(() => {
    const timer = setInterval(() => current.current?.running && !paused.peek() && draw((n) => n + 1), drawEvery)
    return () => { clearInterval(timer); current.current?.quit.abort() }
  }, [])
  const start = async (text: string) => {
    current.current?.quit.abort()
    current.current = new Run()
    draw((n) => n + 1)
    await current.current.read(text)
    draw((n) => n + 1)
  }
  const run = current.current
  return <main id="main" tabIndex={-1}><div class="cols side">
    <div>
      <section><div class="h"><h2>SQL</h2></div>
        <div class="edit">
          <textarea aria-label="Script" spellcheck={false} rows={Math.min(24, Math.max(8, script.split('\n').length + 1))} value={script}
            onInput={(e) => { edit(e.currentTarget.value); sessionStorage.setItem('sql', e.currentTarget.value) }}
            onKeyDown={(e) => { if (e.key === 'Enter' && (e.ctrlKey || e.metaKey)) start(script) }} />
          <div class="bar"><button type="button" class="btn main" onClick={() => start(script)}>Run</button>
            <button type="button" class="btn" onClick={() => start('SHOW TABLES')}>Show tables</button><span class="q wide"><kbd>Ctrl ↵</kbd> runs it</span></div>
        </div>
        {run?.said.map((m) => <p class="q said">{m.job ? <>Job <a href={jobPage(m.job)}>{m.job}</a> was started.</> : m.note}</p>)}
        {run?.last.error && <div class="banner said" role="alert"><Mark kind="fail" /><pre class="mono scroll">{run.last.error}</pre></div>}
      </section>
      {run?.last.columns && <Result run={run} drawn={drawn} />}
    </div>
    <aside class="panel"><div class="title"><h2>Plan</h2></div>
      {run?.last.plan && <pre class="mono scroll">{unqualified(run.last.plan).trim()}</pre>}
      <p class="q">A SELECT runs on this node until you stop it or leave the page. An INSERT becomes a job of the cluster. Tables that are not TEMPORARY stay in the cluster's catalog.</p></aside>
  </div></main>
}

/** run changes in place: drawn makes it a new set of properties. */
function Result({ run }: { run: Run; drawn: number }) {
  const [view, show] = useState('table')
  const columns = run.last.columns!
  const align = columns.map((c) => (/^(\w*INT\b|DECIMAL|FLOAT|DOUBLE)/.test(c.type) ? 'n' : ''))
  const rows = [...(view === 'table' ? run.table : run.changes).entries()].slice(-shownRows)
  return <section>
    <div class="h"><h2>Result</h2><span class="q">{plural(run.table.size, 'row')}{run.forgotten > 0 && ` (${count(run.forgotten)} older ones are forgotten)`}{run.table.size > shownRows && `, the last ${shownRows} shown`}{run.running ? ' so far' : run.quit.signal.aborted ? ', stopped' : ''}</span>
      <div class="end"><Choice name="View" of={[['table', 'Table'], ['changes', 'Changes']]} value={view} onChoose={show} />
        {run.running && <button type="button" class="btn" onClick={() => run.quit.abort()}>Stop</button>}</div></div>
    {rows.length === 0 ? <Empty title={run.running ? 'No row has come yet.' : 'The result has no rows.'} /> : <div class="scroll"><table class="result" style={{ minWidth: 130 * columns.length }}>
      <thead><tr><th style={{ width: 44 }} />{columns.map((c, k) => <th class={align[k]}>{c.name}<span class="sub">{c.type}</span></th>)}</tr></thead>
      <tbody>{rows.map(([place, r]) => <tr key={place}><td class="q">{view === 'changes' && r.op}</td>
        {r.values.map((v, k) => <td key={k + ':' + v} class={align[k] + (view === 'table' && r.op === '+U' ? ' fresh' : '')}>{v ?? <span class="q">NULL</span>}</td>)}</tr>)}</tbody></table></div>}
  </section>
}
