import { useEffect, useRef, useState } from 'preact/hooks'
import { paused } from './api'
import { Editor } from './editor'
import { count, plural, unqualified } from './format'
import { Choice, Empty, Mark } from './parts'
import { jobPage } from './route'
import { Run, shownRows } from './sqlrun'

/** Milliseconds from one drawing of a result to the next. */
const drawEvery = 500

const example = `CREATE TEMPORARY TABLE dice (eyes INT) WITH (
  'connector' = 'datagen', 'rows-per-second' = '5',
  'fields.eyes.min' = '1', 'fields.eyes.max' = '6');

SELECT eyes, COUNT(*) AS throws FROM dice GROUP BY eyes;`

/** A script, the name of its file, and its text when it was last opened or saved. */
interface Draft { name: string; script: string; saved: string }

/** A script may have passwords, so the browser keeps it for this tab only. Save writes a file, which node sql -f runs, too. */
function useDraft(): [Draft, (change: Partial<Draft>) => void] {
  const [draft, set] = useState<Draft>(() => JSON.parse(sessionStorage.getItem('draft') ?? 'null') ?? { name: 'query.sql', script: example, saved: example })
  useEffect(() => sessionStorage.setItem('draft', JSON.stringify(draft)), [draft])
  return [draft, (change) => set((old) => ({ ...old, ...change }))]
}

function Files({ draft, change }: { draft: Draft; change: (to: Partial<Draft>) => void }) {
  const chooser = useRef<HTMLInputElement>(null)
  const changed = draft.script !== draft.saved
  const open = async (file?: File) => {
    if (file && (!changed || confirm(`Discard the changes to ${draft.name}?`))) {
      const script = await file.text()
      change({ name: file.name, script, saved: script })
    }
    chooser.current!.value = ''
  }
  const save = () => {
    const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(new Blob([draft.script])), download: draft.name })
    link.click()
    URL.revokeObjectURL(link.href)
    change({ saved: draft.script })
  }
  return <div class="h"><input class="filename" aria-label="File name" value={draft.name} onInput={(e) => change({ name: e.currentTarget.value })} /><span class="q">{changed && 'not saved'}</span>
    <div class="end"><button type="button" class="btn" onClick={() => chooser.current!.click()}>Open…</button><button type="button" class="btn" onClick={save}>Save</button>
      <input ref={chooser} type="file" accept=".sql,text/plain" hidden onChange={(e) => open(e.currentTarget.files?.[0])} /></div></div>
}

/** An editor for a script, with its live result, its plan, and the tables of the catalog. */
export function Sql() {
  const [draft, change] = useDraft()
  const [drawn, draw] = useState(0)
  const [side, show] = useState('plan')
  const [ran, setRan] = useState('')
  const current = useRef<Run | null>(null)
  useEffect(() => {
    const timer = setInterval(() => current.current?.running && !paused.peek() && draw((n) => n + 1), drawEvery)
    return () => { clearInterval(timer); current.current?.quit.abort() }
  }, [])
  const start = async (text: string) => {
    current.current?.quit.abort()
    current.current = new Run()
    setRan(text)
    draw((n) => n + 1)
    await current.current.read(text)
    draw((n) => n + 1)
  }
  const run = current.current
  return <main id="main" tabIndex={-1}><div class="cols side">
    <div>
      <section><Files draft={draft} change={change} />
        <div class="edit">
          <Editor script={draft.script} error={ran === draft.script ? run?.last.error : undefined} version={run?.said.at(-1)}
            onEdit={(script) => change({ script })} onRun={start} />
          <div class="bar"><button type="button" class="btn main" onClick={() => start(draft.script)}>Run</button><span class="q wide"><kbd>Ctrl ↵</kbd> runs the script or the selection, <kbd>Ctrl Space</kbd> completes</span></div>
        </div>
        {run?.said.map((m) => <p class="q said">{m.job ? <>Job <a href={jobPage(m.job)}>{m.job}</a> was started.</> : m.note}</p>)}
        {run?.last.error && <div class="banner said" role="alert"><Mark kind="fail" /><pre class="mono scroll">{run.last.error}</pre></div>}
      </section>
      {run?.last.columns && <Result run={run} drawn={drawn} />}
    </div>
    <aside class="panel"><div class="title"><Choice name="Beside the editor" of={[['plan', 'Plan'], ['tables', 'Tables']]} value={side} onChoose={show} /></div>
      {side === 'tables' ? <Tables version={run?.said.at(-1)} onPick={(name) => start('DESCRIBE `' + name.replaceAll('`', '``') + '`')} /> : run?.last.plan && <Plan text={run.last.plan} />}
      <p class="q">A SELECT runs on this node until you stop it or leave the page. An INSERT becomes a job of the cluster. Tables that are not TEMPORARY stay in the cluster's catalog.</p>
      <p class="q"><code>EXPLAIN CHANGES AGAINST 'job'</code> before an INSERT compares it with a running job.</p></aside>
  </div></main>
}

/** The steps of EXPLAIN in the order of the data. A plan with branches stays a tree. */
function Plan({ text }: { text: string }) {
  const tree = unqualified(text).trim()
  const steps = tree.split('\n').map((line) => /^ *(?:\+- )?(\w+)(?:\((.*)\))?$/.exec(line))
  if (steps.includes(null)) return <pre class="mono scroll" tabIndex={0}>{tree}</pre>
  return <ol class="plan">{steps.reverse().map((s) => <li><b>{s![1]}</b><p class="q wrapany">{s![2]}</p></li>)}</ol>
}

/** The tables and views of the catalog. They are read again when version changes. */
function Tables({ version, onPick }: { version: unknown; onPick: (name: string) => void }) {
  const [listed, set] = useState<Run | null>(null)
  useEffect(() => {
    const run = new Run()
    run.read('SHOW TABLES').then(() => run.quit.signal.aborted || set(run))
    return () => run.quit.abort()
  }, [version])
  if (!listed?.table.size) return listed && <p>{listed.last.error ?? 'The catalog has no tables.'}</p>
  return <div class="acts">{[...listed.table.values()].map(({ values: [name] }) => <button type="button" class="btn" onClick={() => onPick(name!)}>{name}</button>)}</div>
}

/** run changes in place: drawn makes it a new set of properties. */
function Result({ run, drawn }: { run: Run; drawn: number }) {
  const [view, show] = useState('table')
  return <section>
    <div class="h"><h2>Result</h2><span class="q">{plural(run.table.size, 'row')}{run.forgotten > 0 && ` (${count(run.forgotten)} older ones were dropped)`}{run.table.size > shownRows && `, the last ${shownRows} shown`}{run.running ? ' so far' : run.quit.signal.aborted ? ', stopped' : ''}</span>
      <div class="end"><Choice name="View" of={[['table', 'Table'], ['changes', 'Changes']]} value={view} onChoose={show} />
        {run.running && <button type="button" class="btn" onClick={() => run.quit.abort()}>Stop</button>}</div></div>
    <ResultRows run={run} view={view} drawn={drawn} />
  </section>
}

/** The last rows of a result, or with the view changes its last changes. */
export function ResultRows({ run, view, narrow }: { run: Run; view: string; drawn?: number; narrow?: boolean }) {
  const columns = run.last.columns!
  const align = columns.map((c) => (/^(\w*INT\b|DECIMAL|FLOAT|DOUBLE)/.test(c.type) ? 'n' : ''))
  const rows = [...(view === 'table' ? run.table : run.changes).entries()].slice(-shownRows)
  if (rows.length === 0) return <Empty title={run.running ? 'No rows yet.' : 'The result has no rows.'} />
  return <div class="scroll"><table class="result" style={{ minWidth: `${130 * columns.length}px`, maxWidth: narrow ? `${44 + 240 * columns.length}px` : undefined }}>
    <thead><tr><th style={{ width: '44px' }} />
      {columns.map((c, k) => <th class={align[k]}>{c.name}<span class="sub">{c.type}</span></th>)}</tr></thead>
    <tbody>{rows.map(([place, r]) => <tr key={place}><td class="q">{view === 'changes' && r.op}</td>
      {r.values.map((v, k) => <td key={k + ':' + v} class={align[k] + (view === 'table' && r.op === '+U' ? ' fresh' : '')}>
        {v ?? <span class="q">NULL</span>}</td>)}</tr>)}</tbody></table></div>
}
