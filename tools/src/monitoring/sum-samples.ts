/** Returns a function that sums the samples of a scrape by name and `labels`, such as `controller="quorumnode"`. */
export function sumSamples(scrape: string): (name: string, labels?: string) => number {
  const lines = scrape.split('\n');
  return (name, labels = '') =>
    lines
      .filter((line) => line.startsWith(`${name}{`) && line.includes(labels))
      .reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0);
}
