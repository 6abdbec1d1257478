import { useState } from 'preact/hooks'
import { call, type Executable, type Program, newKey, post, retry, useLive } from './api'
import { Answer, Mark } from './parts'
import { PipelineForm, pipelineProgram } from './pipeline'
import { choose, jobPage, route } from './route'

/** A job that can be started: of the nodes' binary, or of a program that was handed to the cluster. */
interface Choice extends Program { key: string; program?: Executable }

/** The jobs that there are, with their parameters as a form, and a button that hands over a program with more. */
export function Start() {
  const own = useLive<{ programs: Program[] }>('weir/v1/programs', 60_000).data?.programs
  const handed = useLive<{ executables: Executable[] }>('weir/v1/executables', 10_000)
  if (!own || !handed.data && !handed.error) return <main id="main" tabIndex={-1} />
  const all: Choice[] = own.map((p) => ({ ...p, key: p.name }))
  for (const e of handed.data?.executables ?? []) for (const p of e.jobs ?? []) all.push({ ...p, key: p.name + '@' + e.digest.slice(0, 12), program: e })
  all.push({ key: pipelineProgram, name: 'Pipeline file', doc: 'copy a database, as with Flink CDC' })
  const picked = all.find((p) => p.key === route.value.query.get('job')) ?? all[0]
  return <main id="main" tabIndex={-1}>
    <Answer of={{ kind: 'none', subject: '', text: 'Start a job, or upload a program with jobs of its own.' }} />
    <div class="cols list">
      <nav class="pickl" aria-label="Jobs">{all.map((p) => <a href={'#/start?job=' + encodeURIComponent(p.key)} aria-current={p === picked ? 'true' : undefined} onClick={(e) => { e.preventDefault(); choose('job', p.key) }}><b>{p.name}</b><span class="q">{p.program && p.program.name + ': '}{p.doc}</span></a>)}</nav>
      {picked.key === pipelineProgram ? <PipelineForm /> : <Form key={picked.key} p={picked} />}
    </div>
    <Upload />
  </main>
}

/** Hands an executable to the cluster, which keeps it until it is deleted. */
function Upload() {
  const [error, fail] = useState('')
  const [busy, work] = useState('')
  const send = async (input: HTMLInputElement) => {
    const file = input.files?.[0]
    if (!file) return
    work(file.name)
    fail('')
    const body = new FormData()
    body.set('jarfile', file)
    try {
      await call('jars/upload', { method: 'POST', body })
      retry()
    } catch (e) { fail((e as Error).message) }
    input.value = ''
    work('')
  }
  return <div class="form" style={{ marginTop: '32px' }}>
    <div class="h"><h2>Upload a program</h2><span class="q">It stays on the cluster until it is removed</span></div>
    <label><span>Executable<span class="sub">built with go build for the operating system and architecture of the nodes</span></span><input type="file" disabled={busy !== ''} onChange={(e) => send(e.currentTarget)} /></label>
    {busy && <p class="q" role="status">Uploading {busy}…</p>}
    {error && <div class="banner" role="alert"><Mark kind="fail" /><span class="wrapany">{error}</span></div>}
  </div>
}

/** The common names among those that internal/secret knows. */
const isSecret = (name: string) => /(pass(word|wd|phrase)|pwd|secret|token|credentials?|(api|access|secret|private).?key)$/i.test(name)

function Form({ p }: { p: Choice }) {
  const [error, fail] = useState('')
  const [busy, work] = useState(false)
  const remove = async () => {
    work(true)
    try {
      await call('weir/v1/executables/' + p.program!.digest, { method: 'DELETE' })
      retry()
    } catch (e) { fail((e as Error).message) }
    work(false)
  }
  const submit = async (e: SubmitEvent) => {
    e.preventDefault()
    work(true)
    const f = new FormData(e.currentTarget as HTMLFormElement)
    const params: Record<string, string> = {}
    for (const q of p.params ?? []) { const v = String(f.get('param.' + q.name)); if (v !== q.default) params[q.name] = v }
    const from = String(f.get('from')).trim()
    const key = newKey()
    try {
      const { id } = await post<{ id: string }>('weir/v1/jobs', { program: p.name, ...(p.program ? { executable: p.program.digest } : {}), params, parallelism: Number(f.get('parallelism')) || 0, key, ...(from ? { 'from-savepoint': from } : {}) })
      location.hash = jobPage(id)
    } catch (e) { fail((e as Error).message); work(false) }
  }
  return <form class="form" onSubmit={submit}>
    <div class="h"><h2>{p.name}</h2><span class="q">{p.doc}</span></div>
    {(p.params ?? []).map((q) => <label><span>{q.name}<span class="sub">{q.doc}</span></span><input name={'param.' + q.name} {...(isSecret(q.name) ? { type: 'password' } : { type: 'text' })} defaultValue={q.default} autocomplete="off" /></label>)}
    <label><span>Parallelism<span class="sub">empty for the cluster's default</span></span><input name="parallelism" type="number" min="1" /></label>
    <label><span>From a savepoint<span class="sub">its path or URL</span></span><input name="from" autocomplete="off" /></label>
    {error && <div class="banner" role="alert"><Mark kind="fail" /><span class="wrapany">{error}</span></div>}
    <span class="acts"><button class="btn main" disabled={busy}>Start {p.name}</button>{p.program && <button class="btn" type="button" disabled={busy} onClick={remove}>Remove {p.program.name} from the cluster</button>}</span>
  </form>
}
