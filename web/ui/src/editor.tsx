import type { ComponentChild } from 'preact'
import { useMemo } from 'preact/hooks'

const keywords = new Set(`ALL ALTER AND AS ASC BEGIN BETWEEN BY CASE CAST CREATE CROSS CUMULATE DEFINE DESC DESCRIBE DESCRIPTOR DISTINCT DROP ELSE END ENFORCED
  EXCEPT EXECUTE EXISTS EXPLAIN FALSE FILTER FOR FROM FULL GROUP HAVING HOP IF IN INNER INSERT INTERSECT INTERVAL INTO IS JOIN KEY LATERAL LEFT LIKE LIMIT
  MATCH_RECOGNIZE MEASURES METADATA NOT NULL OF ON OR ORDER OUTER OVER PARTITION PARTITIONED PATTERN PRECEDING PRIMARY RANGE RIGHT ROWS SELECT SESSION SET SHOW
  STATEMENT SYSTEM_TIME TABLE TABLES TEMPORARY THEN TRUE TUMBLE UNION UNNEST USE USING VALUES VIEW WATERMARK WHEN WHERE WINDOW WITH`.split(/\s+/))

/** A comment, a string, a quoted name, a word, blanks, or any other character. */
const token = /(--.*|\/\*[^]*?(?:\*\/|$))|('[^']*'?)|`[^`]*`?|\w+| +|[^]/gu

/** The lines of a script in pieces. The token at the place that an error names is marked. */
function highlight(script: string, error = ''): ComponentChild[][] {
  const [, badLine, badColumn] = /line (\d+), column (\d+)/.exec(error)?.map(Number) ?? []
  const lines: ComponentChild[][] = [[]]
  let column = 1
  for (const [text, comment, literal] of script.matchAll(token)) {
    const Tag = comment ? 'em' : literal ? 's' : keywords.has(text.toUpperCase()) ? 'b' : undefined
    text.split('\n').forEach((part, i) => {
      if (i > 0) { lines.push([]); column = 1 }
      const end = column + [...part].length
      const bad = lines.length === badLine && column <= badColumn && badColumn < end
      lines.at(-1)!.push(bad ? <span class="bad">{part}</span> : Tag ? <Tag>{part}</Tag> : part)
      column = end
    })
  }
  return lines
}

/** A text area with invisible letters lies over the highlighted script, so typing, undo and screen readers are the browser's own. */
export function Editor({ script, error, onEdit, onRun }: { script: string; error?: string; onEdit: (script: string) => void; onRun: (text: string) => void }) {
  const lines = useMemo(() => highlight(script, error).map((line) => <span class="l">{line}</span>), [script, error])
  return <div class="editor"><div>
    <pre aria-hidden="true">{lines}</pre>
    <textarea aria-label="Script" spellcheck={false} autocapitalize="off" wrap="off" value={script} onInput={(e) => onEdit(e.currentTarget.value)} onKeyDown={(e) => {
      const { value, selectionStart, selectionEnd } = e.currentTarget
      if (e.key === 'Enter' && (e.ctrlKey || e.metaKey)) onRun(value.slice(selectionStart, selectionEnd) || value)
    }} />
  </div></div>
}
