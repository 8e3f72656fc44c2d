using Microsoft.SqlServer.TransactSql.ScriptDom;
using Sched.Sdk.Relay;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>
/// Checks the syntax of the outbox's SQL Server statements with the T-SQL parser, because no test runs a real SQL
/// Server.
/// </summary>
public sealed class OutboxSqlTests
{
    [Theory]
    [InlineData(OutboxSql.Inspect)]
    [InlineData(OutboxSql.RemoveVersion)]
    [InlineData(OutboxSql.Reject)]
    [InlineData(OutboxSql.Retry)]
    [InlineData(OutboxSql.BlockDependent)]
    [InlineData(OutboxSql.ReadLastOperation)]
    public void The_SQL_Server_parser_accepts_the_shared_SQL(string sql) => Assert.Empty(ErrorsIn(sql));

    [Fact]
    public void The_SQL_Server_parser_accepts_the_SQL_Server_dialect()
    {
        var sql = OutboxSql.SqlServer;
        Assert.All(
            [sql.BeforeTable + sql.Tables, sql.RequireTransaction + sql.Add, sql.AddVersioned, sql.Find, sql.Read,
                sql.ReadRejected, sql.ReadOldVersions, sql.CountRejected, sql.CountForeign, sql.Remove(2),
                sql.LockKey, sql.ReadVersion, sql.ReadEarlier(2, hashes: 2), sql.Block(2), sql.CountBlocked,
                sql.ReadDependencies(2, names: 2)],
            static text => Assert.Empty(ErrorsIn(text)));
        Assert.NotEmpty(ErrorsIn(OutboxSql.MySql.Read));
    }

    [Fact]
    public void A_SQL_Server_relay_skips_locked_rows_in_every_table_that_it_reads()
    {
        var sql = OutboxSql.SqlServer;
        Assert.All(
            [sql.Read, sql.ReadRejected, sql.CountRejected, sql.CountBlocked, sql.CountForeign, sql.Remove(1)],
            static text => Assert.Equal(text.Split("FROM sched_outbox").Length, text.Split("READPAST").Length));
    }

    [Fact]
    public void SQL_Server_skips_no_locked_row_when_it_reads_a_version_or_the_earlier_rows_of_a_key() => Assert.All(
        [OutboxSql.SqlServer.ReadVersion, OutboxSql.SqlServer.ReadEarlier(1, hashes: 1)],
        static text => Assert.DoesNotContain("READPAST", text, StringComparison.Ordinal));

    // See READPAST in "Table hints" of the Transact-SQL reference.
    [Fact]
    public void SQL_Server_skips_rows_only_where_its_isolation_levels_allow_it()
    {
        var sql = OutboxSql.SqlServer;
        Assert.DoesNotContain("READPAST", sql.Add + sql.AddVersioned + sql.LockKey, StringComparison.Ordinal);
        Assert.All(
            [sql.Read, sql.ReadRejected, sql.Remove(1), sql.Block(1)],
            static text => Assert.Equal(text.Split("READPAST").Length, text.Split("READCOMMITTEDLOCK").Length));
    }

    [Fact]
    public void SQL_Server_compares_namespaces_with_a_binary_collation()
    {
        var sql = OutboxSql.SqlServer;
        Assert.All(
            [sql.Read, sql.ReadRejected, sql.CountRejected, sql.CountBlocked, sql.CountForeign],
            static text => Assert.Contains("_BIN2 = @namespace", text, StringComparison.Ordinal));
    }

    private static IEnumerable<string> ErrorsIn(string sql)
    {
        new TSql150Parser(initialQuotedIdentifiers: true).Parse(new StringReader(sql), out var errors);
        return errors.Select(static error => error.Message);
    }
}
