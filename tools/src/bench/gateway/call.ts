import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import type { Bench } from '../bench.ts';
import { Connections } from '../connections.ts';
import { cpuSeconds, treeCpuSeconds } from '../processes.ts';
import { scaled } from '../scale.ts';
import { findNginx, startNginx } from './nginx.ts';
import { inTurns, medians, pairText } from './rounds.ts';
import { IN_FLIGHT, missing, TestBed } from './test-bed.ts';

const ROUNDS = 7;
const CALLS = scaled(6_000);
/** Enough calls for V8 to optimize the gateway's code. */
const WARM_UP = scaled(15_000);

const name = {
  ratio: 'gateway.call_ratio',
  ours: 'gateway.call_per_s',
  baseline: 'gateway.call_nginx_per_s',
  cpu: 'gateway.call_cpu_us',
  nginxCpu: 'gateway.call_nginx_cpu_us',
  nodeCpu: 'gateway.call_node_cpu_us',
};

/** Measures `balanceOf` calls per second through the gateway, against nginx with TLS in front of the same node. */
export const callBench: Bench = {
  figures: Object.values(name),
  async missing() {
    return (
      (await missing()) ?? ((await findNginx()) ? undefined : 'nginx is not installed (Debian: apt-get install nginx)')
    );
  },
  async run(log) {
    await using testBed = new TestBed();
    const { chain, gateway } = await testBed.single();
    const nginx = testBed.adopt(await startNginx(gateway.pki, chain.endpoint), ({ stop }) => stop());
    const { call, result } = chain.balanceOf(gateway.address);
    const side = async ({ port, pid }: { port: number; pid: number }) => {
      const connections = testBed.use(await Connections.open({ ...gateway.endpoint, port }, IN_FLIGHT));
      const one = async () => {
        const response = await connections.post(call);
        if (!response.includes(result)) throw new Error(`eth_call gave ${response}`);
      };
      return async (count = CALLS) => {
        const [proxy, node, started] = [treeCpuSeconds(pid), cpuSeconds(chain.pid), performance.now()];
        await inParallel(count, IN_FLIGHT, one);
        const perS = (count / (performance.now() - started)) * 1000;
        const us = (seconds: number) => (seconds / count) * 1e6;
        return { perS, proxyUs: us(treeCpuSeconds(pid) - proxy), nodeUs: us(cpuSeconds(chain.pid) - node) };
      };
    };
    const ours = await side(gateway);
    await ours(WARM_UP);
    const baseline = await side(nginx);
    await baseline(WARM_UP / 10);
    const pairs = await inTurns(ROUNDS, { ours, baseline }, (pair) => log(`call, gateway/nginx: ${pairText(pair)}`));
    const [rate, cpu] = [medians(pairs, 'perS'), medians(pairs, 'proxyUs')];
    return [
      { name: name.ratio, value: rate.ratio, goal: { comparison: '>=', value: 0.7 } },
      { name: name.ours, value: rate.ours },
      { name: name.baseline, value: rate.baseline },
      { name: name.cpu, value: cpu.ours },
      { name: name.nginxCpu, value: cpu.baseline },
      { name: name.nodeCpu, value: medians(pairs, 'nodeUs').baseline },
    ];
  },
};
