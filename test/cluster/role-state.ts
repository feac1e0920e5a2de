import assert from 'node:assert/strict';

export const FOLDER = 'page/state';

/** For `edit` of `withCluster`: no role of the rig has a state, so the page gets a folder. */
export function withState(source: string): string {
  const edited = source.replace('name:"page",placement:"holder",', `$&state:{folder:"${FOLDER}"},`);
  assert.notEqual(edited, source, 'the role page is written in another way');
  return edited;
}
