/** Returns a user's name together with the subject, which is the identity. */
export const personText = ({ subject, name }: { subject: string; name?: string | undefined }): string =>
  name === undefined ? subject : `${name} (${subject})`;
