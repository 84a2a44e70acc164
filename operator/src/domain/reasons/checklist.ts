/** Reasons of condition Secure, and of events on verdicts that turn. Each has a runbook. */
export const checklistReasons = {
  ControlsPass: 'ControlsPass',
  ControlsFail: 'ControlsFail',
  ControlFailed: 'ControlFailed',
  ControlPassed: 'ControlPassed',
} as const;
