import { useMemo } from 'preact/hooks'
import { type Job, type Kind, type Watch, titleOf } from './api'
import { type Definition, useDefinitions } from './catalog'
import { plural, stateText, unqualified } from './format'
import { layout } from './graph'
import { kindOf } from './health'
import { Answer, Empty } from './parts'
import { type Pipeline, usePipelines } from './pipeline'
import { jobPage, lineagePage, route, tablePage } from './route'

interface Link { from: string; to: string }
/** A job or a table, with the two lines of its box. tables is how many tables it stands for. */
interface Box { first: string; second: string; href: string; kind: Kind; tables: number }

const height = 52
/** A pipeline with more sources or targets gets one box for them. */
const maxPipelineTables = 8

export const tableID = (name: string) => 'table ' + name

/** The links upstream and downstream of a node. They may form cycles. */
export function around(id: string, links: Link[]): Link[] {
  const reach = (near: keyof Link, far: keyof Link) => {
    const found = new Set([id])
    for (const at of found) for (const l of links) if (l[near] === at) found.add(l[far])
    return found
  }
  const [down, up] = [reach('from', 'to'), reach('to', 'from')]
  return links.filter((l) => down.has(l.from) || up.has(l.to))
}

/** The links of SQL. A materialized table follows its inputs directly, because the job that it shares would hide which those are. */
export function tableLinks(watch: Watch, definitions: Definition[]): Link[] {
  const direct = definitions.filter((d) => d.inputs.length > 0)
  const jobs = watch.jobs.filter((j) => !j['tables-written']?.some((t) => direct.some((d) => d.name === t)))
  return [
    ...direct.flatMap((d) => d.inputs.map((input) => ({ from: tableID(input), to: tableID(d.name) }))),
    ...jobs.flatMap((j) => (j['tables-read'] ?? []).map((t) => ({ from: tableID(t), to: j.id }))),
    ...jobs.flatMap((j) => (j['tables-written'] ?? []).map((t) => ({ from: j.id, to: tableID(t) }))),
  ]
}

/** The links of pipelines, and the boxes of their tables. Those are in no catalog, so equal names need not mean the same table. */
function pipelineLinks(pipelines: Map<string, Pipeline>) {
  const [links, boxes] = [[] as Link[], new Map<string, Box>()]
  for (const [job, { tables }] of pipelines) for (const side of ['source', 'target']) {
    const namesOf = (of: typeof tables) => [...new Set(of.flatMap((t) => (side === 'source' ? [t.name] : t.targets ?? [])))]
    const [names, stopped] = [namesOf(tables), namesOf(tables.filter((t) => t.phase === 'stopped'))]
    for (const group of names.length > maxPipelineTables ? [names] : names.map((name) => [name])) {
      const [id, failed] = [`${side} ${job} ${group[0]}`, stopped.filter((name) => group.includes(name)).length]
      const [first, failure] = group.length > 1 ? [plural(group.length, 'table'), `, ${failed} stopped`] : [group[0], ', stopped']
      const second = side + (failed ? failure : '')
      boxes.set(id, { first, second, href: jobPage(job, 'tables'), kind: failed ? 'fail' : 'none', tables: group.length })
      links.push(side === 'source' ? { from: id, to: job } : { from: job, to: id })
    }
  }
  return { links, boxes }
}

function boxOf(id: string, watch: Watch): Box {
  const job = watch.jobs.find((j) => j.id === id)
  if (job) {
    const second = `${job.program === 'sql' ? 'job' : 'pipeline'}, ${job.health?.status ?? stateText(job.state)}`
    return { first: titleOf(job), second, href: jobPage(id), kind: kindOf(job.health), tables: 0 }
  }
  const name = id.slice(tableID('').length)
  const table = watch.tables?.find((t) => t.name === name)
  const [second, href] = table ? ['materialized, ' + table.status, tablePage(name)] : ['table', lineagePage(name)]
  return { first: unqualified(name), second, href, kind: kindOf(table), tables: 1 }
}

const nodesOf = (links: Link[], watch: Watch, boxes?: Map<string, Box>) =>
  [...new Set(links.flatMap((l) => [l.from, l.to]))].map((id) => ({ id, ...boxes?.get(id) ?? boxOf(id, watch) }))

export function Lineage({ watch }: { watch: Watch }) {
  const picked = route.value.query.get('table')
  const ofSql = tableLinks(watch, useDefinitions())
  const { links: ofPipelines, boxes } = pipelineLinks(usePipelines(watch.jobs))
  const links = picked ? around(tableID(picked), ofSql) : [...ofSql, ...ofPipelines]
  if (links.length === 0) return <Empty title={`No running job uses ${picked ? unqualified(picked) : 'a table'}.`} />
  const nodes = nodesOf(links, watch, boxes)
  const [jobs, tables] = [nodes.filter((n) => !n.tables).length, nodes.reduce((sum, n) => sum + n.tables, 0)]
  const more = picked ? `They are upstream or downstream of ${picked}.` : 'Select a table to see only what feeds it and what depends on it.'
  return <>
    <Answer of={{ kind: 'none', subject: '', text: `${jobs ? plural(jobs, 'job') + ' and ' : ''}${plural(tables, 'table')}.`, more }}>
      {picked && <a class="btn" href="#/lineage">Show all</a>}</Answer>
    <Drawing watch={watch} links={links} boxes={boxes} picked={picked} />
  </>
}

export function Drawing({ watch, links, boxes, picked }: { watch: Watch; links: Link[]; boxes?: Map<string, Box>; picked: string | null }) {
  const nodes = nodesOf(links, watch, boxes).map((n) => ({ ...n, height, width: Math.max(172, 28 + 8.6 * n.first.length) }))
  const down = innerWidth <= 720
  const l = useMemo(() => layout(nodes, links, down), [JSON.stringify(links), down])
  return <div class="scroll"><svg class="graph" style={{ width: `${l.w}px`, height: `${l.h}px` }} role="group" aria-label="Lineage">
    <marker id="arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
      <path class="bz" d="M0 0l8 4l-8 4z" /></marker>
    {l.lines.map((line) => <path class="flow" stroke-width="1.5" marker-end="url(#arrow)" d={line.d} />)}
    {nodes.map(({ id, first, second, href, kind, tables, width }) => {
      const { x, y } = l.boxes.get(id)!
      return <a key={id} href={href} class={`v-${kind} ${picked && id === tableID(picked) ? 'pick' : ''}`} aria-label={`${first}, ${second}`}>
        <rect class="box" x={x} y={y} width={width} height={height} rx={tables ? 2 : 20} />
        <text class="nm" x={x + 14} y={y + 22}>{first}</text><text class="st" x={x + 14} y={y + 40}>{second}</text></a>
    })}
  </svg></div>
}

/** The script of a SQL job, in which the node has masked the secrets; undefined for another job. */
export const scriptOf = (j: Job) => (j.config.program === 'sql' ? j.config.params?.script : undefined)

export function JobSql({ job }: { job: Job }) {
  const list = (title: string, names?: string[]) => names && <><dt>{title}</dt>
    <dd>{names.map((t, i) => <>{i > 0 && ', '}<a href={lineagePage(t)}>{unqualified(t)}</a></>)}</dd></>
  if (!scriptOf(job)) return <Empty title="This job was not submitted as a SQL script." />
  return <>
    <section><dl class="kv">{list('Reads', job['tables-read'])}{list('Writes', job['tables-written'])}</dl></section>
    <section><div class="h"><h2>Script</h2></div><pre class="script">{scriptOf(job)}</pre></section>
  </>
}
