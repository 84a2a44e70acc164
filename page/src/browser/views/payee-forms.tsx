/** The first step of each kind of proposal. */
import type { Schemas } from '../api/types.ts';
import { base64Of } from '../ui/files.ts';
import { Button, Input } from '../ui/form.tsx';
import { Facts } from '../ui/layout.tsx';
import { Address } from '../ui/text.tsx';
import type { ProposalForm } from './payee-dialog.tsx';
import { savePayees } from './payee-edits.tsx';

export type Payee = Schemas['Payees']['payees'][number];

const ADDRESS_HINT = '0x and 40 digits or letters. Paste it, and compare all of it with the source.';

export const newPayeeForm = (address?: string): ProposalForm => ({
  title: 'Propose a payee',
  read: (fields) => ({ payees: [{ name: fields.name!.trim(), address: fields.address!.trim() }] }),
  children: (
    <>
      <Input label="Name" name="name" required hint="The name that payers will type, such as Acme GmbH." />
      <Input label="Address" name="address" required defaultValue={address} hint={ADDRESS_HINT} />
    </>
  ),
});

export const newAddressForm = ({ name, address }: Payee): ProposalForm => ({
  title: 'Propose a new address',
  read: (fields) => ({ payees: [{ name, address: fields.address!.trim() }] }),
  children: (
    <>
      <Facts of={{ Payee: <Address of={address} name={name} /> }} />
      <Input label="New address" name="address" required hint={ADDRESS_HINT} />
    </>
  ),
});

export const removalForm = ({ name, address }: Payee): ProposalForm => ({
  title: 'Propose a removal',
  read: () => ({ remove: [name] }),
  children: <Facts of={{ Payee: <Address of={address} name={name} /> }} />,
});

export const fileForm = (): ProposalForm => ({
  title: 'Propose from a file',
  read: async (_, form) => ({ file: await base64Of(form.get('file') as File) }),
  children: (
    <Input
      label="Payee file"
      name="file"
      type="file"
      accept=".csv,.tsv,.txt"
      required
      hint="A CSV file with the columns name and address. Payees that it lacks are kept. To remove one, write remove in a column named action."
    />
  ),
});

const MAX_NAME_FIELDS = 20;

/** Asks for the names of a payment file's unknown recipients. Many are easier to name in a spreadsheet. */
export function recipientsForm(addresses: readonly string[]): ProposalForm {
  if (addresses.length === 1) return newPayeeForm(addresses[0]);
  if (addresses.length > MAX_NAME_FIELDS) {
    const unnamed = addresses.map((address) => ({ name: '', address }));
    const form = fileForm();
    const children = (
      <>
        <p>
          <Button kind="link" onClick={() => savePayees('new-payees.csv', unnamed)}>
            Download the addresses
          </Button>
          , fill in their names, and choose that file here.
        </p>
        {form.children}
      </>
    );
    return { ...form, children };
  }
  return {
    title: 'Propose payees',
    read(fields) {
      const payees = addresses.map((address) => ({ name: fields[address]?.trim() ?? '', address }));
      if (!payees.some(({ name }) => name)) throw new Error('Enter a name for at least one address.');
      return { payees: payees.filter(({ name }) => name) };
    },
    children: (
      <>
        <p>An address without a name is not proposed.</p>
        {addresses.map((address) => (
          <Input key={address} label={`Name for ${address}`} name={address} />
        ))}
      </>
    ),
  };
}
