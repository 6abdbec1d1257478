import { useEffect, useState } from 'preact/hooks'
import { type Glance, type Job, type Kind, call, finished, newKey, paused, post, useLive } from './api'
import { count, plural, size, span, stateText, when } from './format'
import { Answer, Empty, Mark, Question } from './parts'
import { jobPage } from './route'

/** The name of the built-in job that runs a pipeline file. */
export const pipelineProgram = 'cdc-pipeline'
export const isPipeline = (j: Job) => j.config.program === pipelineProgram

/** The types of web/weir_pipeline.go. */
interface Table {
  name: string; targets?: string[]; phase: string; rows: number; 'estimated-rows'?: number; changes: number; changed?: number; lag: number
  'schema-change'?: string; 'schema-changed'?: number; reason?: string; since?: number; resumes?: boolean
}
interface Delivery { 'commit-lag': number; 'sink-error'?: string; 'retained-log'?: number }
export interface Pipeline {
  checkpoint: number; completed: number; stalled?: string; warnings?: string[]; tables: Table[]; leftovers?: string; delivery?: Delivery
}

const pathOf = (job: string) => `weir/v1/jobs/${encodeURIComponent(job)}/pipeline`

/** The running pipelines among some jobs, by id. One that cannot be read is left out. */
export function usePipelines(jobs: Glance[]): Map<string, Pipeline> {
  const ids = jobs.filter((j) => j.program === pipelineProgram && !j.ended).map((j) => j.id)
  const [all, set] = useState<Record<string, Pipeline>>({})
  const stopped = paused.value
  useEffect(() => {
    const read = () => ids.forEach((id) => call<Pipeline>(pathOf(id)).then((p) => set((old) => ({ ...old, [id]: p })), () => {}))
    read()
    const timer = setInterval(() => document.hidden || stopped || read(), 10_000)
    return () => clearInterval(timer)
  }, [ids.join(), stopped])
  return new Map(ids.filter((id) => all[id]?.tables).map((id) => [id, all[id]]))
}

/** What a job leaves on its source when it ends, as a sentence. */
export async function leftovers(j: Job): Promise<string> {
  const text = isPipeline(j) && (await call<Pipeline>(pathOf(j.id))).leftovers
  return text ? sentence(text) : ''
}

const sentence = (text: string) => text.charAt(0).toUpperCase() + text.slice(1)

function summary(p: Pipeline, now: number) {
  const stopped = p.tables.filter((t) => t.phase === 'stopped').length
  const copying = p.tables.filter((t) => ['waiting', 'copying', 'catching-up'].includes(t.phase)).length
  const of = `of ${plural(p.tables.length, 'table')}`
  const refused = p.delivery?.['sink-error']
  const text = p.stalled ? `The source cannot be read: ${p.stalled}` : refused ? `The target cannot be written: ${refused}`
    : stopped ? `${count(stopped)} ${of} ${stopped === 1 ? 'is' : 'are'} stopped.`
      : copying ? `${count(copying)} ${of} ${copying === 1 ? 'is' : 'are'} being copied.` : 'Every table is copied.'
  const more = `${p.delivery ? deliveryText(p.delivery) : ''}As of checkpoint ${p.checkpoint}, at ${when(p.completed, now)}.`
  return { kind: (refused ? 'fail' : 'none') as Kind, subject: '', text, more }
}

function deliveryText(d: Delivery) {
  const lag = d['commit-lag'], retained = d['retained-log']
  return (lag ? `The oldest change that is not committed at the target is ${span(lag)} old. ` : 'Every change that was read is committed. ')
    + (retained === undefined ? '' : `The slot retains ${size(retained)} of log. `)
}

/** Each table of a pipeline, the stopped ones first. */
export function Tables({ job, now }: { job: Job; now: number }) {
  const { data: p, error } = useLive<Pipeline>(pathOf(job.id), 2000)
  const [asked, ask] = useState('')
  const [said, say] = useState<{ text: string; kind: Kind } | null>(null)
  const reload = async (table: string) => {
    ask('')
    say({ text: `Asking the job to copy ${table} again …`, kind: 'none' })
    try {
      const trigger = newKey()
      await post(`${pathOf(job.id)}/tables/${encodeURIComponent(table)}/reload`, { 'trigger-id': trigger })
      await finished(job.id, trigger)
      say({ text: `The new copy of ${table} has begun.`, kind: 'none' })
    } catch (e) { say({ text: (e as Error).message, kind: 'fail' }) }
  }
  if (!p) return error ? <Empty title={error.message} /> : null
  const tables = [...p.tables].sort((a, b) => Number(!a.reason) - Number(!b.reason))
  return <>
    {!!job.ended && p.leftovers && <div class="banner calm"><span class="wrapany">{sentence(p.leftovers)}</span></div>}
    {tables.length === 0 ? <Empty title="The tables are shown while the job has a checkpoint." /> : <>
      <Answer of={summary(p, now)} />
      {p.warnings?.map((text) => <div key={text} class="banner calm"><span class="wrapany">{text}.</span></div>)}
      {said && <div class={'banner' + (said.kind === 'fail' ? '' : ' calm')} role="status">{said.kind === 'fail' && <Mark kind="fail" />}<span class="wrapany">{said.text}</span></div>}
      {asked && <Question key={asked} title={`Copy ${asked} again?`} close={() => ask('')}>
        <p>The job restarts from a new checkpoint, and reads the whole table. Readers see the old rows until the new ones are there.</p>
        <span class="acts"><button type="button" class="btn main" onClick={() => reload(asked)}>Copy it again</button>
          <button type="button" class="btn" onClick={() => ask('')}>Leave it</button></span></Question>}
      <section><div class="scroll"><table class="pipeline">
        <thead><tr><th>Table</th><th>Phase</th><th class="n">Rows copied</th><th class="n">Changes</th>
          <th class="n" title="From the commit of its last change until the job read it">Lag</th><th>Last schema change</th><th /></tr></thead>
        <tbody>{tables.map((t) => <Row key={t.name} t={t} now={now} reload={job.ended ? undefined : () => ask(t.name)} />)}</tbody>
      </table></div></section></>}
  </>
}

function Row({ t, now, reload }: { t: Table; now: number; reload?: () => void }) {
  const total = t['estimated-rows'] ?? 0
  return <tr>
    <td class="wrapany">{t.name}{t.targets && <span class="sub">→ {t.targets.join(', ')}</span>}</td>
    <td class="wrapany">{t.reason && <><Mark kind="fail" /> </>}{stateText(t.phase.replace('-', ' '))}{t.since && ` since ${when(t.since, now)}`}
      {t.reason && <span class="sub">{t.reason}. {t.resumes ? 'It resumes once the cause is removed.' : 'Remove the cause, and copy the table again.'}</span>}</td>
    <td class="n">{count(t.rows)}{['waiting', 'copying'].includes(t.phase) && total > t.rows && <span class="sub">{Math.floor(100 * t.rows / total)}% of about {count(total)}</span>}</td>
    <td class="n">{count(t.changes)}{t.changed && <span class="sub">last at {when(t.changed, now)}</span>}</td>
    <td class="n">{t.changed && span(t.lag)}</td>
    <td class="wrapany">{t['schema-change']}{t['schema-changed'] && <span class="sub">{when(t['schema-changed'], now)}</span>}</td>
    <td class="n">{reload && <button type="button" class="btn" aria-label={`Copy ${t.name} again`} onClick={reload}>Copy again…</button>}</td>
  </tr>
}

/** Submits the text of a pipeline file. */
export function PipelineForm() {
  const [error, fail] = useState('')
  const [busy, work] = useState(false)
  const [started, start] = useState<{ id: string; warnings: string[] } | null>(null)
  const submit = async (e: SubmitEvent) => {
    e.preventDefault()
    work(true)
    fail('')
    const f = new FormData(e.currentTarget as HTMLFormElement)
    const from = String(f.get('from')).trim()
    try {
      const { id, warnings } = await post<{ id: string; warnings?: string[] }>('weir/v1/jobs', {
        program: pipelineProgram, params: { definition: String(f.get('definition')) }, key: newKey(), ...(from ? { 'from-savepoint': from } : {}),
      })
      if (warnings) start({ id, warnings })
      else location.hash = jobPage(id, 'tables')
    } catch (e) { fail((e as Error).message); work(false) }
  }
  return <form class="form" onSubmit={submit}>
    <div class="h"><h2>Pipeline file</h2><span class="q">Copies the tables of a database, and follows their changes</span></div>
    <textarea name="definition" class="definition" aria-label="The text of a pipeline file of Flink CDC" placeholder={'source:\n  type: postgres\n  …\nsink:\n  type: iceberg\n  …'} required spellcheck={false} autocomplete="off" />
    <label><span>From a savepoint<span class="sub">its path or URL</span></span><input name="from" autocomplete="off" /></label>
    {error && <div class="banner" role="alert"><Mark kind="fail" /><span class="wrapany lines">{error}</span></div>}
    {started && <div class="banner calm" role="status"><span class="wrapany lines"><a href={jobPage(started.id, 'tables')}>The pipeline has started</a>, with warnings:{'\n' + started.warnings.join('\n')}</span></div>}
    <span class="acts"><button class="btn main" disabled={busy}>Start the pipeline</button></span>
  </form>
}
