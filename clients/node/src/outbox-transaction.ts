// Runs the outbox's two statements in the application's transaction, through its own database library.
import { invalid } from "./validation.js";

/**
 * An open PostgreSQL transaction: a `pg` client after `BEGIN`, or an adapter for another library. The adapter is a tag
 * function that runs its template in the transaction, with the values as parameters, and returns the rows or `{ rows }`.
 *
 * @example
 * sched.in((...query) => tx.$queryRaw(...query)); // Prisma
 * sched.in((...query) => tx.execute(sql(...query))); // Drizzle
 */
export type OutboxTransaction = { query(text: string, values: string[]): PromiseLike<unknown> } | SqlTag;

type SqlTag = (strings: TemplateStringsArray, ...values: string[]) => PromiseLike<unknown>;

const EXPECTED = "a pg client, or an adapter such as (...query) => tx.$queryRaw(...query)";

// The last unfinished call of each transaction, by the transaction's ID.
const lastCalls = new Map<string, Promise<void>>();

export class TransactionWriter {
  readonly #sql: SqlTag;

  constructor(transaction: OutboxTransaction) {
    if (typeof transaction === "function") this.#sql = transaction;
    else if (typeof transaction?.query === "function") this.#sql = (...query) => transaction.query(...number(...query));
    else invalid("The transaction", EXPECTED, transaction);
  }

  /**
   * Passes the transaction's ID to `write`, after the transaction's earlier calls, which a codec may have delayed. It
   * starts the query before it returns, so the ID is that of the transaction in which the caller is now.
   */
  async inTurn(write: (id: string) => Promise<void>): Promise<void> {
    const [row] = rowsOf(await this.#sql`SELECT txid_current()::text AS id`);
    const id = typeof row?.id === "string" ? row.id : invalid("The result of the transaction's query", "its rows", row);
    const call = Promise.allSettled([lastCalls.get(id)]).then(() => write(id));
    lastCalls.set(id, call);
    await call.finally(() => lastCalls.get(id) === call && lastCalls.delete(id));
  }

  /**
   * Adds the operations, and returns the function's warning. Outside the transaction `id`, they would commit even
   * after its rollback, so nothing is added.
   */
  async add(id: string, operations: string, namespace: string, checksRelay: boolean): Promise<string | undefined> {
    const [row] = rowsOf(
      await this.#sql`
        SELECT sched_outbox_add(${operations}::text::json, ${namespace}::text, ${`${checksRelay}`}::text::boolean)
        AS warning WHERE txid_current()::text = ${id}::text`,
    );
    if (row) return typeof row.warning === "string" ? row.warning : undefined;
    throw new Error(
      "Nothing was added to the outbox, because there is no open transaction. Pass the transaction's own client " +
        "instead of a pool, and await this call between BEGIN and COMMIT.",
    );
  }
}

function number(strings: TemplateStringsArray, ...values: string[]): [string, string[]] {
  return [strings.reduce((text, part, index) => `${text}$${index}${part}`), values];
}

function rowsOf(result: unknown): Record<string, unknown>[] {
  const rows = Array.isArray(result) ? result : (result as { rows?: unknown } | undefined)?.rows;
  return Array.isArray(rows) ? rows : invalid("The result of the transaction's query", "its rows or { rows }", result);
}
