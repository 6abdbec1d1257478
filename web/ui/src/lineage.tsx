import { useMemo } from 'preact/hooks'
import type { Glance, Job } from './api'
import { plural, stateText, unqualified } from './format'
import { height, layout, width } from './graph'
import { Materialized, MaterializedList, type Table, useMaterialized } from './materialized'
import { Answer, Empty } from './parts'
import { jobPage, route, tablePage } from './route'

interface Link { from: string; to: string }

const tableID = (name: string) => 'table ' + name

/** The links upstream and downstream of a node. They may form cycles. */
function around(id: string, links: Link[]): Link[] {
  const reach = (near: keyof Link, far: keyof Link) => {
    const found = new Set([id])
    for (const at of found) for (const l of links) if (l[near] === at) found.add(l[far])
    return found
  }
  const [down, up] = [reach('from', 'to'), reach('to', 'from')]
  return links.filter((l) => down.has(l.from) || up.has(l.to))
}

export function Lineage({ jobs, now }: { jobs: Glance[]; now: number }) {
  const picked = route.value.query.get('table')
  const tables = useMaterialized()
  const table = tables.find((t) => t.name === picked)
  return <>
    <Drawing jobs={jobs} materialized={tables} picked={picked} />
    {table && <Materialized key={table.name} table={table} now={now} />}
    {!picked && tables.length > 0 && <MaterializedList tables={tables} />}
  </>
}

/** A job or a table, in a box that is wide enough for its name. */
function boxOf(id: string, job?: Glance) {
  const name = job?.name ?? id.slice(tableID('').length)
  const place = unqualified(name).split('.')
  const [first, second] = job ? [unqualified(name), 'job, ' + stateText(job.state)] : [place.pop()!, place.join('.') || 'table']
  return { id, job, name, first, second, width: Math.max(width, 28 + Math.max(9 * first.length, 7 * second.length)) }
}

/** What feeds a table that a job writes: the tables beneath it in that job, and the job itself for all other inputs. */
function feeders(job: Glance, table?: Table): string[] {
  const all = table?.inputs.map((i) => (i.from && !i.capture ? tableID(i.from) : job.id))
  return all?.length ? [...new Set(all)] : [job.id]
}

/** The tables that the running SQL jobs read and write. */
function Drawing({ jobs, materialized, picked }: { jobs: Glance[]; materialized: Table[]; picked: string | null }) {
  const all = jobs.flatMap((j) => [
    ...(j['tables-read'] ?? []).map((t) => ({ from: tableID(t), to: j.id })),
    ...(j['tables-written'] ?? []).flatMap((t) => feeders(j, materialized.find((m) => m.name === t))
      .map((from) => ({ from, to: tableID(t) }))),
  ])
  const links = picked ? around(tableID(picked), all) : all
  const nodes = [...new Set(links.flatMap((l) => [l.from, l.to]))].map((id) => boxOf(id, jobs.find((j) => j.id === id)))
  const down = innerWidth <= 720
  const l = useMemo(() => layout(nodes, links, down), [JSON.stringify(links), down])
  const tables = nodes.filter((n) => !n.job).length
  const more = picked ? `They are upstream or downstream of ${picked}.` : 'Select a table to see only what feeds it and what depends on it.'
  if (links.length === 0) return <Empty title={`No running job uses ${picked ? unqualified(picked) : 'a SQL table'}.`} />
  return <>
    <Answer of={{ kind: 'none', subject: '', text: `${plural(nodes.length - tables, 'job')} and ${plural(tables, 'table')}.`, more }}>
      {picked && <a class="btn" href="#/lineage">Show all</a>}</Answer>
    <div class="scroll graphbox"><svg class="graph" style={{ width: l.w, height: l.h }} role="group" aria-label="Lineage">
      <marker id="arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
        <path class="bz" d="M0 0l8 4l-8 4z" /></marker>
      {l.lines.map((line) => <path class="flow" stroke-width="1.5" marker-end="url(#arrow)" d={line.d} />)}
      {nodes.map(({ id, job, name, first, second, width }) => {
        const { x, y } = l.boxes.get(id)!
        return <a key={id} href={job ? jobPage(id) : tablePage(name)} class={name === picked ? 'pick' : ''} aria-label={`${first}, ${second}`}>
          <title>{name}</title><rect class="box" x={x} y={y} width={width} height={height} rx={job ? 24 : 2} />
          <text class="nm" x={x + 14} y={y + 34}>{first}</text><text x={x + 14} y={y + 54}>{second}</text></a>
      })}
    </svg></div>
  </>
}

/** The script of a SQL job, in which the node has masked the secrets; undefined for another job. */
export const scriptOf = (j: Job) => (j.config.program === 'sql' ? j.config.params?.script : undefined)

export function JobSql({ job }: { job: Job }) {
  const list = (title: string, names?: string[]) => names && <><dt>{title}</dt>
    <dd>{names.map((t, i) => <>{i > 0 && ', '}<a href={tablePage(t)}>{unqualified(t)}</a></>)}</dd></>
  if (!scriptOf(job)) return <Empty title="This job was not submitted as a SQL script." />
  return <>
    <section><dl class="kv">{list('Reads', job['tables-read'])}{list('Writes', job['tables-written'])}</dl></section>
    <section><div class="h"><h2>Script</h2></div><pre class="script">{scriptOf(job)}</pre></section>
  </>
}
