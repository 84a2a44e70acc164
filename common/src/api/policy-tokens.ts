import { z } from 'zod';
import { address, integer, listAtomic, listMap, listSet, text } from './common.ts';
import { addressOrPayee } from './payees.ts';

/** 78 digits hold any value below 2^256. */
const baseUnits = text(78).regex(/^(0|[1-9][0-9]*)$/);

export const approval = z.strictObject({
  above: baseUnits
    .default('0')
    .describe('Amounts of more than this many base units need approval. By default, every amount does.'),
  count: integer(1, 8).default(1).describe('Number of users, other than the requester, who must approve.'),
  roles: listSet(z.array(text(128)).min(1).max(8)).describe('An approver must have one of these roles.'),
  expiresAfterMinutes: integer(1, 43_200)
    .default(1_440)
    .describe('Minutes after which a request that is not signed expires.'),
});

export const callApproval = approval.extend({
  above: z.enum(['0']).default('0').describe('Always "0", because a call has no amount. Every call needs approval.'),
});

export const MISTAKEN_RECIPIENTS = ['TokenContract', 'ZeroAddress', 'OwnAccount'] as const;

const recipients = listSet(z.array(addressOrPayee).min(1).max(1_024));

const tesseraKey = text(44, 44).regex(/^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/);

const mint = z.strictObject({
  recipients: recipients
    .optional()
    .describe(
      "Addresses, or names from spec.payees, that may receive new tokens. If omitted, the token's recipients apply.",
    ),
  maxPerTransaction: baseUnits.optional().describe('Maximum amount of one mint, in base units, as a decimal string.'),
  maxPerDay: baseUnits
    .optional()
    .describe(
      'Maximum daily total that one account mints under this policy, in base units. Every signed mint counts, and transfers do not.',
    ),
  maxPerUserAndDay: baseUnits.optional().describe('Like maxPerDay, but counted per user.'),
  approval: approval.optional().describe('Makes large mints wait for the approval of other users.'),
});

// A default for a new field would change the hash of stored policies, which administrators have confirmed.
const token = z.strictObject({
  address: address.describe('Address of the ERC-20 contract.'),
  recipients: recipients
    .optional()
    .describe(
      'Addresses, or names from spec.payees, that may be paid. Without this field and confirmedPayees, any address is allowed.',
    ),
  confirmedPayees: z
    .boolean()
    .optional()
    .describe('Adds every confirmed payee to recipients, also later ones, and refuses all other addresses.'),
  refuseRecipients: listSet(z.array(z.enum(MISTAKEN_RECIPIENTS)).min(1).max(MISTAKEN_RECIPIENTS.length))
    .optional()
    .describe(
      'Recipients to refuse, even if recipients lists them: the token contract, the zero address, or the paying account. OwnAccount does not apply to a mint.',
    ),
  privateFor: listAtomic(z.array(tesseraKey).max(256))
    .optional()
    .describe(
      'Tessera public keys of the other parties. Every transfer and mint must be private for exactly these keys, in any order. An empty list means no other party. If omitted, the caller chooses the parties.',
    ),
  privateFrom: tesseraKey
    .optional()
    .describe(
      "Tessera public key that every transfer and mint must name as privateFrom. If omitted, any of the organization's keys may send.",
    ),
  maxPerTransaction: baseUnits
    .optional()
    .describe('Maximum amount of one transfer, in base units, as a decimal string.'),
  maxPerDay: baseUnits
    .optional()
    .describe(
      'Maximum daily total from one account under this policy, by all users together, in base units. Every signed transfer counts, even if it fails or is never mined.',
    ),
  maxPerUserAndDay: baseUnits.optional().describe('Like maxPerDay, but counted per user.'),
  approval: approval.optional().describe('Makes large transfers wait for the approval of other users.'),
  spenders: listSet(z.array(addressOrPayee).min(1).max(64))
    .optional()
    .describe(
      'Addresses, or names from spec.payees, that may get an allowance with approve(address,uint256). Its amount counts against the limits and the approval threshold of transfers. The other rules do not bind the spender. If omitted, only an allowance of 0 is allowed.',
    ),
  mint: mint
    .optional()
    .describe(
      'Allows mint(address,uint256). The limits and the approval of transfers do not apply to it. If omitted, minting is refused.',
    ),
});

export type PolicyToken = z.output<typeof token>;

export const policyTokens = listMap(z.array(token).min(1).max(16), 'address')
  .optional()
  .describe(
    'ERC-20 tokens and their limits. A policy with tokens allows no call other than a well-formed transfer(address,uint256) of one of them or a mint or an allowance that its rule allows, and no transfer of the native coin.',
  );
