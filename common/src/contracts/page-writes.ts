/**
 * The requests with which the payments page writes, and what the page says if the response is lost. An empty text means
 * that the view explains it. The page's client accepts no other write, and a browser test loses the response of each.
 */
export const PAGE_WRITES = {
  'post /v1/bootstrap': 'You may have become the first administrator.',
  'post /v1/pin': 'The PIN may have been rotated.',
  'post /v1/quorum': 'The quorum may have been requested.',
  'post /v1/enrolments': 'Your password may have been set.',
  'post /v1/password': 'Your password may have been changed.',
  'post /v1/sessions': '',
  'delete /v1/sessions/{id}': 'Some sessions may have been ended.',
  'post /v1/users': '',
  'post /v1/users/{id}/rename': 'The new name may have been recorded.',
  'post /v1/users/{id}/disable': 'The user may have been disabled.',
  'post /v1/users/{id}/enable': 'The user may have been enabled.',
  'delete /v1/users/{id}': 'The user may have been deleted.',
  'post /v1/changes/{id}/confirm': 'Your confirmation may have been recorded.',
  'post /v1/changes/{id}/reject': 'The change may have been rejected.',
  'post /v1/payee-proposals': 'The proposal may have been sent.',
  'post /v1/payee-proposals/{id}/withdraw': 'The proposal may have been withdrawn.',
  'post /v1/transfers': '',
  'post /v1/payment-files': '',
  'post /v1/approvals/{id}/approve': '',
  'post /v1/approvals/{id}/reject': 'The request may have been rejected.',
  'post /v1/approvals/{id}/withdraw': 'The request may have been withdrawn.',
  'post /v1/accounts/freeze': 'The accounts may have been frozen.',
  'post /v1/accounts/{account}/freeze': 'The account may have been frozen.',
  'post /v1/accounts/{account}/unfreeze': 'The account may have been unfrozen.',
  'post /v1/accounts/{account}/cancel-held': 'The transactions may have been cancelled.',
  'post /v1/statement/acknowledge': 'Your reason may have been recorded.',
} as const;

export type PageWrite = keyof typeof PAGE_WRITES;
