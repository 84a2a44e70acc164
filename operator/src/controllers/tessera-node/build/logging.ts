import type { VaultKey } from '@quorum-operator/common/api/tessera-vault.ts';
import { tesseraPaths } from './paths.ts';

/**
 * Tessera has Azure's client log each answer of the vault, and one of them is the private key. The client does so at INFO: so there Tessera gets
 * settings for its log in which that client is heard from WARN on.
 */
const LOG_SETTINGS = `<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd HH:mm:ss.SSS} [%thread] %-5level %logger{36} - %replace(%msg){'[\\r\\n]+', ' '}%n</pattern>
    </encoder>
  </appender>
  <logger name="com.azure" level="WARN"/>
  <root level="INFO">
    <appender-ref ref="console"/>
  </root>
</configuration>
`;

const FILE = 'logback.xml';
const logsKeys = (vaults: readonly VaultKey[]) => vaults.some(({ azure }) => azure !== undefined);

/** Files of Tessera's configuration for its log; none where its own settings do. */
export function logFiles(vaults: readonly VaultKey[]): Record<string, string> {
  return logsKeys(vaults) ? { [FILE]: LOG_SETTINGS } : {};
}

/** Options of the JVM that go with them. */
export function logOptions(vaults: readonly VaultKey[]): string[] {
  return logsKeys(vaults) ? [`-Dlogback.configurationFile=${tesseraPaths.config}/${FILE}`] : [];
}
