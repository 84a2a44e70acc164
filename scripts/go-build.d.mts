export const GO_ENVIRONMENT: Readonly<Record<string, string>>;
export const UNOPTIMIZED_BUILD: readonly string[];
