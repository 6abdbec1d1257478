import { useEffect, useState } from 'preact/hooks'
import { paused, request, useLive } from './api'
import { stateText, unqualified, when } from './format'
import { Empty } from './parts'
import { jobPage, tablePage } from './route'
import { ResultRows } from './sql'
import { Run } from './sqlrun'

/** Milliseconds between two reads. Each takes one of the cluster's few places for scans. */
const readEvery = 3000
const firstRows = 100

export interface Table { name: string; path: string[]; id: string; freshness: string; inputs: Input[] }
/** Input of sql/catalog/inputs.go. */
interface Input { kind: string; from?: string; capture?: string }
/** TableCheckpoint of web/weir_tables.go. */
interface Checkpoint { job: string; completed?: number; state?: string }

/** The tables that a query reads. A table of release 0.4 does not list them. */
function inputsOf(json: string): Input[] {
  try {
    return (JSON.parse(json) as Input[]).filter((i) => i.kind !== 'view')
  } catch {
    return []
  }
}

/** The materialized tables that the user may see. The catalog stores each as a CREATE TABLE with the connector of that name. */
export function useMaterialized(): Table[] {
  const { data } = useLive<{ objects: Record<string, string> }>('weir/v1/catalog', readEvery)
  return Object.entries(data?.objects ?? {}).flatMap(([key, text]) => {
    const option = (name: string) => new RegExp(`'${name}' = '((?:[^']|'')*)'`).exec(text)?.[1].replaceAll("''", "'") ?? ''
    const path = key.split('\0').slice(1)
    const freshness = option('freshness').replace(/(?<=[hm])(0m)?0s$/, '').replace(/[a-z]+/g, ' $& ').replace(' m ', ' min ').trim()
    if (option('connector') !== 'materialized') return []
    return [{ name: path.join('.'), path, id: option('id'), freshness, inputs: inputsOf(option('inputs')) }]
  })
}

const quoted = (path: string[]) => path.map((part) => '`' + part.replaceAll('`', '``') + '`').join('.')

/** A row of SHOW MATERIALIZED TABLES. */
interface Status { state: string; lag: string | null; size: string | null; error: string | null }

/** The status of some tables by their names, read repeatedly. It is empty for a user who may run no SQL. */
function useStatus(tables: Table[]): Map<string, Status> {
  const [all, set] = useState(new Map<string, Status>())
  const stopped = paused.value
  const databases = new Map(tables.map((t) => [quoted(t.path.slice(0, 2)), t.path.slice(0, 2).join('.')]))
  useEffect(() => {
    let run = new Run()
    let timer = 0
    let ended = false
    const read = async () => {
      const found = new Map<string, Status>()
      for (const [database, prefix] of document.hidden ? [] : databases) {
        run = new Run()
        await run.read(`SHOW MATERIALIZED TABLES FROM ${database}`)
        if (ended) return
        for (const { values: [name, state, , lag, size, , error] } of run.table.values()) {
          found.set(`${prefix}.${name}`, { state: state!.toLowerCase(), lag, size, error })
        }
      }
      if (!document.hidden) set(found)
      if (!stopped) timer = window.setTimeout(read, readEvery)
    }
    read()
    return () => { ended = true; run.quit.abort(); clearTimeout(timer) }
  }, [[...databases.keys()].join(), stopped])
  return all
}

const lagTitle = "From the source's last commit to the checkpoint that first had it"

export function MaterializedList({ tables }: { tables: Table[] }) {
  const all = useStatus(tables)
  return <section class="tables"><div class="h"><h2>Materialized tables</h2></div>
    <div class="scroll"><table><thead><tr><th>Table</th><th>State</th><th class="n">Freshness</th><th class="n" title={lagTitle}>Lag</th>
      <th class="n">Size</th><th>Progress or error</th></tr></thead>
      <tbody>{tables.map((t) => {
        const s = all.get(t.name)
        return <tr key={t.name}><td><a href={tablePage(t.name)}>{unqualified(t.name)}</a></td><td>{s?.state}</td>
          <td class="n">{t.freshness}</td><td class="n">{s?.lag}</td><td class="n">{s?.size}</td><td class="wrapany">{s?.error}</td></tr>
      })}</tbody></table></div>
  </section>
}

/** Reads a table repeatedly. The checkpoint is read first, so the rows are at least as new as it. */
function useRows(table: Table): { at?: Checkpoint; run?: Run } {
  const [got, set] = useState({})
  const stopped = paused.value
  useEffect(() => {
    let run = new Run()
    let timer = 0
    const read = async () => {
      run = new Run()
      const { signal } = run.quit
      let at: Checkpoint | undefined
      if (!document.hidden) {
        try {
          const answer = await request(`weir/v1/tables/${encodeURIComponent(table.name)}?id=${encodeURIComponent(table.id)}`, { signal })
          at = JSON.parse((await answer.text()).split('\n')[0]).checkpoint
          await run.read(`SELECT * FROM ${quoted(table.path)} LIMIT ${firstRows}`)
        } catch (e) {
          run.take({ error: (e as Error).message })
        }
        if (signal.aborted) return
        set({ at, run })
      }
      if (!stopped) timer = window.setTimeout(read, readEvery)
    }
    read()
    return () => { run.quit.abort(); clearTimeout(timer) }
  }, [table.name, table.id, stopped])
  return got
}

/** Some rows of a materialized table, and the time of their checkpoint. */
export function Materialized({ table, now }: { table: Table; now: number }) {
  const { at, run } = useRows(table)
  const status = useStatus([table]).get(table.name)
  return <section class="materialized">
    <div class="h"><h2 class="wrapany">{unqualified(table.name)}</h2>
      <span class="q">materialized table{run?.table.size === firstRows && `, ${firstRows} of its rows`}</span></div>
    <dl class="kv"><dt>Freshness</dt><dd>{table.freshness}</dd>
      {at?.completed && <><dt>Rows as of</dt><dd>{when(at.completed, now)}</dd></>}
      {at?.state && <><dt>Job</dt><dd><a href={jobPage(at.job)}>{stateText(at.state)}</a></dd></>}
      {status && <><dt>State</dt><dd class="wrapany">{status.state}{status.error && ': ' + status.error}</dd></>}
      {status?.lag && <><dt title={lagTitle}>Lag</dt><dd>{status.lag}</dd></>}
      {status?.size && <><dt>Size</dt><dd>{status.size}</dd></>}</dl>
    {run?.said.map((m) => <p class="q said">{m.note}</p>)}
    {run?.last.columns && !run.last.error ? <ResultRows run={run} view="table" /> : <Empty title={run?.last.error ?? 'Reading …'} />}
  </section>
}
