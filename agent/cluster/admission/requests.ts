/** What a token may be at most; what takes a wish checks it. */
export const TOKEN_LIMITS = { leastSeconds: 60, mostSeconds: 366 * 86_400, mostUses: 10_000 } as const;

/** Within {@link TOKEN_LIMITS}. */
export interface TokenWish {
  readonly ttlSeconds: number;
  readonly uses: number;
  readonly note?: string | undefined;
}

export interface CreatedToken {
  readonly id: string;
  /** The only time that it is shown: `<id>.<secret>`. */
  readonly token: string;
  /** ISO 8601. */
  readonly expires: string;
  readonly uses: number;
}

/** A token without anything by which it could be used. */
export interface TokenView {
  readonly id: string;
  readonly expires: string;
  readonly expired: boolean;
  readonly usesLeft: number;
  readonly note: string | undefined;
}

export interface EvictWish {
  /** By which it can be readmitted, when nobody else knows it any more. */
  readonly name?: string | undefined;
  /** End every enrolment token in the same transaction. */
  readonly revokeTokens?: boolean | undefined;
}
