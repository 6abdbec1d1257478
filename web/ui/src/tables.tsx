import { useEffect, useState } from 'preact/hooks'
import { type TableHealth, type Watch, paused, titleOf } from './api'
import { type Definition, useDefinitions, useOwners } from './catalog'
import { count, plural, size, span, stateText, unqualified, when } from './format'
import { Status, kindOf, lagText, lagTitle } from './health'
import { Drawing, around, tableID, tableLinks } from './lineage'
import { Answer, Empty } from './parts'
import { jobPage, lineagePage, tablePage, to } from './route'
import { ResultRows } from './sql'
import { Run } from './sqlrun'

/** Milliseconds between two reads of rows. Each takes one of the cluster's few places for scans. */
const readEvery = 3000
const firstRows = 100

interface Known { watch: Watch; definitions: Definition[]; owners: Map<string, string> }

/** The list of materialized tables, or the one with a name. */
export function TablesPage({ watch, name }: { watch: Watch; name: string }) {
  const known = { watch, definitions: useDefinitions(), owners: useOwners() }
  if (!name) return <List {...known} />
  const table = watch.tables?.find((t) => unqualified(t.name) === unqualified(name))
  return table ? <Details key={table.name} table={table} {...known} />
    : <Empty title={`There is no materialized table ${unqualified(name)}.`}><a href={to('tables')}>Show all tables</a></Empty>
}

function List({ watch, definitions, owners }: Known) {
  const tables = watch.tables ?? []
  if (tables.length === 0) {
    return <Empty title="This cluster has no materialized table."><span class="q">It keeps the result of a query up to date:</span>
      <code class="cmd">CREATE MATERIALIZED TABLE totals AS SELECT …</code><a class="btn main" href={to('sql')}>Open the SQL editor</a></Empty>
  }
  const ill = tables.filter((t) => kindOf(t) !== 'none')
  const verdict = ill.length === 0 ? 'None has a problem.' : `${count(ill.length)} ${ill.length === 1 ? 'has' : 'have'} a problem.`
  return <>
    <Answer of={{ kind: 'none', subject: '', text: `${plural(tables.length, 'materialized table')}. ${verdict}` }} />
    <div class="scroll"><table class="stack tables">
      <thead><tr><th>Table</th><th>State</th><th>Health</th><th class="n" title={lagTitle}>Lag</th><th class="n">Freshness</th>
        <th class="n">Size</th><th>Read by</th></tr></thead>
      <tbody>{[...ill, ...tables.filter((t) => !ill.includes(t))].map((t) => <tr key={t.name}>
        <td class="all wrapany"><a class="row" href={tablePage(t.name)}>{unqualified(t.name)}</a>
          {owners.has(t.name) && <span class="sub">owner {owners.get(t.name)}</span>}</td>
        <td data-l="State">{stateText(t.state)}</td><td data-l="Health"><Status of={t} /></td>
        <td class="n" data-l="Lag">{lagText(t)}</td><td class="n" data-l="Freshness">{span(t.freshness)}</td>
        <td class="n" data-l="Size">{t.size ? size(t.size) : ''}</td>
        <td class="wrapany" data-l="Read by"><Links of={readersOf(t.name, watch, definitions)} /></td></tr>)}</tbody></table></div>
  </>
}

/** The materialized tables and the running jobs that read a table, each as a text and an address. */
function readersOf(name: string, watch: Watch, definitions: Definition[]): string[][] {
  const jobs = watch.jobs.filter((j) => j['tables-read']?.includes(name) && !watch.tables?.some((t) => t.job === j.id))
  const tables = definitions.filter((d) => d.inputs.includes(name))
  return [...tables.map((d) => [unqualified(d.name), tablePage(d.name)]), ...jobs.map((j) => ['job ' + titleOf(j), jobPage(j.id)])]
}

const Links = ({ of }: { of: string[][] }) =>
  (of.length === 0 ? <span class="q">none</span> : <>{of.map(([text, at], i) => <>{i > 0 && ', '}<a href={at}>{text}</a></>)}</>)

function Details({ table: t, watch, definitions, owners }: Known & { table: TableHealth }) {
  const definition = definitions.find((d) => d.name === t.name)
  const job = watch.jobs.find((j) => j.id === t.job)
  const links = around(tableID(t.name), tableLinks(watch, definitions))
  const pageOf = (input: string) => (definitions.some((d) => d.name === input) ? tablePage : lineagePage)(input)
  return <div class="materialized">
    <Answer of={t.answer}>{job && !job.ended && <a class="btn" href={jobPage(job.id, 'trace')}>Trace a row</a>}</Answer>
    <div class="cols">
      <section><div class="h"><h2>Materialized table</h2></div>
        <dl class="kv"><dt>State</dt><dd>{stateText(t.state)}</dd>
          <dt title={lagTitle}>Lag</dt><dd>{lagText(t) || 'unknown'}</dd>
          <dt>Freshness</dt><dd>{span(t.freshness)}</dd>
          {!!t.refreshed && <><dt>Rows as of</dt><dd>{when(t.refreshed, watch.now)}</dd></>}
          {!!t.size && <><dt>Size</dt><dd>{size(t.size)}</dd></>}
          {owners.has(t.name) && <><dt>Owner</dt><dd>{owners.get(t.name)}</dd></>}
          {job && <><dt>Job</dt><dd><a href={jobPage(job.id)}>{stateText(job.state)}</a> <code class="q">{job.id}</code></dd></>}
          {!!definition?.inputs.length && <><dt>Reads</dt><dd><Links of={definition.inputs.map((i) => [unqualified(i), pageOf(i)])} /></dd></>}
          <dt>Read by</dt><dd><Links of={readersOf(t.name, watch, definitions)} /></dd></dl></section>
      {definition && <section><div class="h"><h2>Query</h2></div>
        <pre class="script panel">{definition.query.replaceAll('`default_catalog`.`default_database`.', '')}</pre></section>}
    </div>
    {links.length > 0 && <section><div class="h"><h2>Lineage</h2></div><Drawing watch={watch} links={links} picked={t.name} /></section>}
    {definition && <Rows of={definition} />}
  </div>
}

const quoted = (path: string[]) => path.map((part) => '`' + part.replaceAll('`', '``') + '`').join('.')

/** Some rows of a table, read repeatedly. */
function Rows({ of: table }: { of: Definition }) {
  const [shown, show] = useState<Run>()
  const stopped = paused.value
  useEffect(() => {
    let run: Run
    let timer = 0
    const read = async () => {
      run = new Run()
      if (!document.hidden) {
        await run.read(`SELECT * FROM ${quoted(table.path)} LIMIT ${firstRows}`)
        if (run.quit.signal.aborted) return
        show(run)
      }
      if (!stopped) timer = window.setTimeout(read, readEvery)
    }
    read()
    return () => { run.quit.abort(); clearTimeout(timer) }
  }, [table.name, stopped])
  const read = shown?.last.columns && !shown.last.error
  return <section>
    <div class="h"><h2>Rows</h2>{read && <span class="q">{shown.table.size < firstRows ? 'all' : 'the first'} {shown.table.size}</span>}</div>
    {shown?.said.map((m) => <p class="q said">{unqualified(m.note ?? '')}</p>)}
    {read ? <ResultRows run={shown} view="table" narrow /> : <Empty title={unqualified(shown?.last.error ?? 'Reading …')} />}
  </section>
}
