import type { VaultKey } from '@quorum-operator/common/api/tessera-vault.ts';
import { tesseraPaths } from './paths.ts';

/**
 * Logback settings that raise the Azure client to WARN. Tessera configures that client to log every vault response at
 * INFO, including the private key.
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

export function logFiles(vaults: readonly VaultKey[]): Record<string, string> {
  return logsKeys(vaults) ? { [FILE]: LOG_SETTINGS } : {};
}

export function logOptions(vaults: readonly VaultKey[]): string[] {
  return logsKeys(vaults) ? [`-Dlogback.configurationFile=${tesseraPaths.config}/${FILE}`] : [];
}
