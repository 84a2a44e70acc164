/** Quotes text that could pass for a part of the sentence. */
export const quoted = (text: string): string => (/^[\w@:/.*+=-]+$/.test(text) ? text : JSON.stringify(text));
