// The parts of Prisma and Drizzle that docs/develop/nodejs-transactions.md uses, with arrays as tables.
type Row = Record<string, unknown>;

export const orders: Row[] = [];
export const outbox = Object.assign([] as Row[], { orderId: "orderId" });

function insert(table: Row[], values: Row): Row {
  const row = { id: table.length + 1, ...values };
  table.push(row);
  return row;
}

export const prisma = {
  $transaction: async (run: (tx: unknown) => unknown): Promise<unknown> => run(prisma),
  order: { create: async ({ data }: { data: Row }) => insert(orders, data) },
};

export const eq = (column: string, value: unknown) => (row: Row) => row[column] === value;

export const db = {
  transaction: async (run: (tx: unknown) => unknown): Promise<unknown> => run(db),
  insert: (table: Row[]) => ({
    values(values: Row) {
      const row = insert(table, values);
      return { returning: async () => [row] };
    },
  }),
  select: () => ({ from: (table: Row[]) => ({ limit: async (count: number) => table.slice(0, count) }) }),
  delete: (table: Row[]) => ({
    where: async (matches: (row: Row) => boolean) => table.splice(table.findIndex(matches), 1),
  }),
};
