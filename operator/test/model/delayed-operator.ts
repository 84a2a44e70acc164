/** Loaded into the operator's process with `--import`. */
import { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { withDelays } from '@quorum-operator/common/test/delays.ts';

withDelays(KubeClient.prototype);
