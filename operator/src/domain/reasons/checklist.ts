/** Reasons of condition Secure and of the events for changed verdicts. Each reason needs a runbook. */
export const checklistReasons = {
  ControlsPass: 'ControlsPass',
  ControlsFail: 'ControlsFail',
  ControlsUnknown: 'ControlsUnknown',
  ControlsObserved: 'ControlsObserved',
  ControlFailed: 'ControlFailed',
  ControlPassed: 'ControlPassed',
} as const;

export const SECURE = 'Secure';

/** Consortium condition that exists, as False, only while a checklist write is rejected. The network is unaffected. */
export const CHECKLIST_APPLIED = 'ChecklistApplied';
