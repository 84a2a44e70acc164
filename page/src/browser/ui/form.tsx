import type { VNode } from 'preact';
import { useAction, useId } from './hooks.ts';
import { Failure, type Parent } from './layout.tsx';

interface ButtonProps extends Parent {
  readonly kind?: 'primary' | 'danger' | 'link';
  readonly busy?: boolean;
  onClick(): unknown;
}

/** Ignores the second click of a double click, which could hit the confirmation that the first click opened. */
export function Button({ kind, busy, onClick, children }: ButtonProps): VNode {
  return (
    <button type="button" class={kind} aria-disabled={busy} onClick={({ detail }) => busy || detail > 1 || onClick()}>
      {children}
    </button>
  );
}

/** The text of a form's fields by name. An empty field is absent. */
export type Fields = Readonly<Record<string, string | undefined>>;

interface FormProps extends Parent {
  readonly submit: string;
  /** The label of the button for `onCancel`. */
  readonly dismiss?: string;
  readonly kind?: 'primary' | 'danger';
  readonly layout?: 'stack' | 'inline';
  onSubmit(fields: Fields, form: FormData): Promise<unknown>;
  onCancel?(): void;
}

export function Form({
  submit,
  dismiss = 'Cancel',
  kind = 'primary',
  layout = 'stack',
  onSubmit,
  onCancel,
  children,
}: FormProps): VNode {
  const { busy, error, run } = useAction();
  const send = (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const texts = [...form].filter(([, value]) => typeof value === 'string' && value !== '');
    void run(() => onSubmit(Object.fromEntries(texts) as Fields, form));
  };
  return (
    <form class={layout} onSubmit={send}>
      {children}
      <Failure error={error} />
      <div class="actions">
        <button
          type="submit"
          class={kind}
          aria-disabled={busy}
          onClick={(event) => event.detail > 1 && event.preventDefault()}
        >
          {busy ? 'Please wait…' : submit}
        </button>
        {onCancel && (
          <Button busy={busy} onClick={onCancel}>
            {dismiss}
          </Button>
        )}
      </div>
    </form>
  );
}

type InputProps = Partial<
  Pick<
    HTMLInputElement,
    'type' | 'required' | 'minLength' | 'maxLength' | 'inputMode' | 'accept' | 'defaultValue' | 'autocomplete'
  >
> & {
  name: string;
  label: string;
  hint?: string;
  list?: string;
  onInput?(event: { currentTarget: HTMLInputElement }): void;
};

export function Input({ label, hint, ...attributes }: InputProps): VNode {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        id={id}
        aria-describedby={hint && `${id}-hint`}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        {...(attributes as object)}
      />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

/** Returns the bounds of the days `first` to `last` in the browser's time zone. */
export function daysOf({ first, last }: Fields): { since?: string; until?: string } {
  if (first && last && last < first) throw new Error('The last day is before the first day.');
  const midnight = (date: string, daysLater: number): string => {
    const [year, month, day] = date.split('-').map(Number);
    return new Date(year!, month! - 1, day! + daysLater).toISOString();
  };
  return { since: first && midnight(first, 0), until: last && midnight(last, 1) };
}

interface SelectProps {
  readonly label: string;
  readonly name?: string;
  readonly value: string;
  readonly options: readonly (readonly [value: string, text: string])[];
  onChange(value: string): void;
}

export function Select({ label, name, value, options, onChange }: SelectProps): VNode {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select id={id} name={name} value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </div>
  );
}
