/** Returns the text of each file of the page, by name. */
export function buildPage(): Promise<{ files: Record<string, string> }>;
