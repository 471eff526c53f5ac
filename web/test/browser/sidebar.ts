// Locators for the sidebar.
import type { Locator, Page } from 'playwright-core';

export const section = (page: Page, name: string): Locator =>
  page.locator('.sidebar').getByRole('region', { name, exact: true });

export const roomLink = (within: Page | Locator, room: string): Locator =>
  within.locator(`.room-link[href="/rooms/${room}"]`);

export const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true });

/** Selects a user by keyboard in the focused user picker. */
export async function pickUser(page: Page, name: string): Promise<void> {
  await page.locator('input[role=combobox]:focus').pressSequentially(name);
  await page.getByRole('option', { name, selected: true }).waitFor();
  await page.keyboard.press('Enter');
}
