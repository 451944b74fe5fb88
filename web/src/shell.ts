// Text as one word of a command that the reader copies. The rule is that of src/common/base/shell_word.h. Pure.

/** Quotes `text` for a POSIX shell, unless it needs no quotes. */
export function shellWord(text: string): string {
  return /^[\w.,:/@%+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
