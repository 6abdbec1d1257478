// The SQL editor itself. It is a chunk of its own, which only the SQL view loads.
import { type CompletionContext, acceptCompletion, autocompletion, closeBrackets, closeBracketsKeymap, ifNotIn } from '@codemirror/autocomplete'
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { SQLDialect, keywordCompletionSource, schemaCompletionSource } from '@codemirror/lang-sql'
import { HighlightStyle, bracketMatching, syntaxHighlighting } from '@codemirror/language'
import { type Diagnostic, lintGutter, linter, setDiagnostics } from '@codemirror/lint'
import type { Text } from '@codemirror/state'
import { EditorView, keymap, lineNumbers } from '@codemirror/view'
import { tags } from '@lezer/highlight'

const dialect = SQLDialect.define({
  keywords: `after all alter and as asc begin between by case cast catalog changes create cross cumulate current database define desc describe
    descriptor distinct drop else end enforced except execute exists explain false filter following for from full function functions group having
    hop if in inner insert intersect interval into is jobs join key lateral left like limit match match_recognize measures metadata not null of on
    or order outer over overwrite partition partitioned pattern preceding primary range reset right rows select session set show statement
    system_time table tables temporary then true try_cast tumble unbounded union unnest use using values view views virtual watermark when where
    window with within`.replace(/\s+/g, ' '),
  types: 'array bigint binary boolean bytes char date decimal double float int integer map multiset row smallint string time timestamp ' +
    'timestamp_ltz tinyint varbinary varchar',
  identifierQuotes: '`',
})

const highlighting = HighlightStyle.define([
  { tag: [tags.keyword, tags.bool, tags.null], class: 'keyword' },
  { tag: tags.typeName, class: 'type' },
  { tag: tags.special(tags.string), class: 'name' },
  { tag: [tags.string, tags.number], class: 'literal' },
  { tag: tags.comment, class: 'comment' },
])

// The colours are the page's variables, which follow its theme.
const theme = EditorView.theme({
  '&': { maxHeight: '60vh', color: 'var(--ink)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '13px/21px var(--mono)', fontVariantLigatures: 'none', minHeight: '216px' },
  '.cm-content': { padding: '12px 0', caretColor: 'var(--ink)' },
  '.cm-gutters': { background: 'var(--raised)', color: 'var(--ink-3)', border: '0' },
  '.keyword': { fontWeight: '700' },
  '.type': { color: 'var(--held-t)' },
  '.literal': { color: 'var(--new-t)' },
  '.comment': { color: 'var(--ink-3)' },
  '.cm-lintRange-error': { background: 'var(--fail-b)', textDecoration: 'underline wavy var(--fail-f)', textUnderlineOffset: '4px' },
  '.cm-tooltip': { background: 'var(--raised)', color: 'var(--ink)', border: '1px solid var(--edge)', borderRadius: 'var(--r)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': { background: 'var(--ink)', color: 'var(--bg)' },
  '.cm-completionDetail': { fontStyle: 'normal', opacity: '.75' },
})

// When typed text replaces a selection, Chromium's own editing preserves the old text's look in a style attribute, which the page's
// security policy forbids. So the editor makes that change itself, after offering it to input handlers such as closeBrackets.
const replaceSelection = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    const selection = (view.root as Partial<Document>).getSelection?.() // only Chromium has this on a shadow root
    const range = selection?.rangeCount ? selection.getRangeAt(0) : undefined
    if (inputType !== 'insertText' || data === null || !range || range.collapsed) return false
    const [from, to] = [view.posAtDOM(range.startContainer, range.startOffset), view.posAtDOM(range.endContainer, range.endOffset)]
    view.dispatch({ selection: { anchor: from, head: to } }) // the editor may not have seen the newest selection yet
    const insert = () => view.state.update(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true })
    if (!view.state.facet(EditorView.inputHandler).some((handle) => handle(view, from, to, data, insert))) view.dispatch(insert())
    return true
  },
})

/** The words that the cluster knows. */
export interface Vocabulary {
  /** The CREATE statements of the catalog. */
  definitions: string[]
  functions: string[]
}

const name = '(?:`(?:[^`]|``)+`|\\w+)'
const created = new RegExp(`\\bCREATE\\s+(?:\\w+\\s+){0,3}?(?:TABLE|VIEW)\\s+(?:IF\\s+NOT\\s+EXISTS\\s+)?(?:${name}\\.)*(${name})\\s*(\\(?)`, 'gi')
const unquoted = (text: string) => text.replace(/^`|`$/g, '').replaceAll('``', '`')

/** The tables and views that a text creates, with the names of their columns. */
function tablesOf(text: string): Record<string, string[]> {
  const tables: Record<string, string[]> = Object.create(null)
  for (const m of text.matchAll(created)) {
    const columns: string[] = tables[unquoted(m[1])] = []
    let [depth, first] = [m[2] ? 1 : 0, true]
    for (const [token] of text.slice(m.index + m[0].length).matchAll(/--.*|'[^']*'|`(?:[^`]|``)+`|(?:ARRAY|MAP|ROW|MULTISET)\s*<|\w+|\S/gi)) {
      if (depth <= 0) break
      if (token.startsWith('--')) continue
      if (first && !/^(WATERMARK|PRIMARY|CONSTRAINT|\W)$/i.test(token)) columns.push(unquoted(token))
      if (token === '(' || /^\w+\s*<$/.test(token)) depth++
      else if (token === ')' || token === '>' && depth > 1) depth--
      first = depth === 1 && token === ','
    }
  }
  return tables
}

/** Marks the token at the line and column that an error names. */
function diagnostics(doc: Text, error = ''): Diagnostic[] {
  const [, line, column] = /line (\d+), column (\d+)/.exec(error)?.map(Number) ?? []
  if (!line || line > doc.lines) return []
  const { from: start, text } = doc.line(line)
  const before = [...text].slice(0, column - 1).join('').length
  const token = /^(?:\w+|`[^`]*`?|'[^']*'?|.?)/u.exec(text.slice(before))![0]
  return [{ from: start + before, to: start + before + token.length, severity: 'error', message: error.split('\n')[0] }]
}

export interface Hooks {
  onEdit(script: string): void
  onRun(text: string): void
  vocabulary(): Vocabulary
  /** Returns the error that a script is known to have, if any. */
  check(script: string): Promise<string | undefined>
}

export interface Mounted {
  setScript(script: string): void
  showError(error?: string): void
  destroy(): void
}

/** Mounts an editor in a shadow root of host. There CodeMirror needs no style element, which the page's security policy forbids. */
export function mount(host: HTMLElement, script: string, hooks: Hooks): Mounted {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' })
  const schemaAt = (c: CompletionContext) => tablesOf([...hooks.vocabulary().definitions, c.state.doc.toString()].join(';\n'))
  const tables = (c: CompletionContext) => schemaCompletionSource({ dialect, schema: { ...schemaAt(c) } })(c)
  // Functions, and the columns of the tables that the statement at the cursor mentions.
  const names = ifNotIn(['String', 'LineComment', 'BlockComment', 'QuotedIdentifier'], (c) => {
    const word = c.matchBefore(/\.?\w*/)!
    if (word.text.startsWith('.') || !word.text && !c.explicit) return null
    const text = c.state.doc.toString()
    const statement = text.slice(text.lastIndexOf(';', c.pos - 1) + 1, (text + ';').indexOf(';', c.pos))
    const columns = Object.entries(schemaAt(c)).filter(([table]) => statement.includes(table))
      .flatMap(([table, all]) => all.map((label) => ({ label, detail: table, boost: 1, apply: /^\w+$/.test(label) ? label : '`' + label + '`' })))
    const functions = hooks.vocabulary().functions.map((label) => ({ label, detail: 'function', boost: -1 }))
    return { from: word.from, options: [...columns, ...functions], validFor: /^\w*$/ }
  })
  const run = ({ state }: EditorView) => {
    hooks.onRun(state.sliceDoc(state.selection.main.from, state.selection.main.to) || state.doc.toString())
    return true
  }
  const view = new EditorView({
    doc: script, root, parent: root,
    extensions: [
      lineNumbers(), lintGutter(), history(), bracketMatching(), closeBrackets(), dialect.extension, syntaxHighlighting(highlighting), theme,
      replaceSelection,
      autocompletion({ icons: false, override: [tables, names, keywordCompletionSource(dialect, true)] }),
      linter(async ({ state: { doc } }) => diagnostics(doc, await hooks.check(doc.toString()))),
      // Tab leaves the editor unless a completion is open, so the page stays usable with the keyboard.
      keymap.of([{ key: 'Mod-Enter', run }, { key: 'Tab', run: acceptCompletion }, ...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap]),
      EditorView.contentAttributes.of({ 'aria-label': 'Script' }),
      EditorView.updateListener.of((u) => u.docChanged && hooks.onEdit(u.state.doc.toString())),
    ],
  })
  return {
    setScript(text) {
      if (text !== view.state.doc.toString()) view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } })
    },
    showError: (error) => view.dispatch(setDiagnostics(view.state, diagnostics(view.state.doc, error))),
    destroy: () => view.destroy(),
  }
}
