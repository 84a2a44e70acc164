// Settings of Go builds, shared with common/test/programs/tools.ts. Plain JavaScript, because it runs before `npm ci`.

/** Without cgo, programs also run in images without a C library. The compiler collects garbage less often, up to a limit. */
export const GO_ENVIRONMENT = { CGO_ENABLED: '0', GOWORK: 'off', GOGC: '400', GOMEMLIMIT: '3GiB' };

/** For the local cluster's add-ons, which the demo waits for and which do little work: no optimization at all. */
export const UNOPTIMIZED_BUILD = ['-gcflags=all=-N -l -dwarf=false'];
