import type { RunResult } from './process.ts';
import type { Log } from './tools.ts';

export interface CommandOptions {
  input?: string;
  timeoutMs?: number;
  /** Resolve with a nonzero exit code instead of throwing. */
  allowFailure?: boolean;
}

/** A docker-archive tarball, and the tagged image name in it. */
export interface ImageFile {
  name: string;
  file: string;
}

/** With a promise, the cluster starts while the images are being built. */
export type PreloadedImages = readonly ImageFile[] | Promise<readonly ImageFile[]>;

export interface Cluster {
  readonly name: string;
  readonly kind: 'given' | 'kind' | 'local';
  /** Path of a kubeconfig that works with kubectl on this host. */
  readonly kubeconfig: string;
  /** Defaults to the kubeconfig's current context. */
  readonly context?: string;
  /**
   * Audit log of writes and of service accounts' reads, present if the test tools started the API server. Read it with
   * audit.ts.
   */
  readonly auditLog?: string;
  kubectl(args: readonly string[], options?: CommandOptions): Promise<RunResult>;
  helm(args: readonly string[], options?: CommandOptions): Promise<RunResult>;
  /** Makes images available to pods without a registry. Images that are already loaded are skipped. */
  loadImages(archives: readonly ImageFile[]): Promise<void>;
  /** Deletes the cluster and its contents. A `given` cluster is not touched. */
  down(): Promise<void>;
}

export interface ClusterDns {
  readonly domain: string;
  /** Namespace and labels of the CoreDNS pods. */
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Port of the pods. The Service always listens on 53. */
  readonly port: number;
}

export interface OpenOptions {
  /** Clusters with different names can run at the same time. */
  name: string;
  /** Selects an existing cluster: a context of `kubeconfig` or of kubectl's default file. */
  context?: string;
  kubeconfig?: string;
  /** Provider to try first if no cluster is given. Default `kind`. */
  prefer?: 'kind' | 'local';
  /** Number of Kubernetes nodes in a new local cluster. Default 1. */
  nodes?: number;
  /** Images preloaded on all nodes of a new local cluster, which is much faster than `loadImages`. */
  images?: PreloadedImages;
  /** DNS settings of a new local cluster. Defaults to those of kubeadm. */
  dns?: ClusterDns;
  log: Log;
}
