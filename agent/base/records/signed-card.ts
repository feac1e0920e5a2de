/** A card as it travels and is stored. The exact bytes are what is signed: no canonical JSON is needed. */
export interface SignedCard {
  /** base64 of the card's JSON. */
  readonly body: string;
  /** Ed25519 by the node's identity, base64. */
  readonly signature: string;
  /** HMAC-SHA256 with the cluster key's `card` subkey, base64. */
  readonly mac: string;
}
