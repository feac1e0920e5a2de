/** What came of an operator's order. */
export interface Done {
  /** What was done, one sentence without a full stop. */
  readonly done: string;
  /** What the operator should know or do next. */
  readonly note?: string | undefined;
}
