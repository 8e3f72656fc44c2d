using Microsoft.SqlServer.TransactSql.ScriptDom;
using Sched.Hosting;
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
    [InlineData(OutboxSql.ReadLastOperation)]
    public void The_SQL_Server_parser_accepts_the_shared_SQL(string sql) => Assert.Empty(ErrorsIn(sql));

    [Fact]
    public void The_SQL_Server_parser_accepts_the_SQL_Server_dialect()
    {
        var sql = OutboxSql.SqlServer;
        Assert.All(
            [sql.BeforeTable + sql.Tables, sql.RequireTransaction + sql.Add, sql.AddOrdered, sql.Find, sql.Read,
                sql.ReadRejected, sql.ReadOldVersions, sql.CountRejected, sql.CountForeign, sql.Remove([1, 2])],
            static text => Assert.Empty(ErrorsIn(text)));
        Assert.NotEmpty(ErrorsIn(OutboxSql.MySql.Read));
    }

    [Fact]
    public void A_SQL_Server_relay_skips_locked_rows_in_every_table_that_it_reads()
    {
        var sql = OutboxSql.SqlServer;
        Assert.All(
            [sql.Read, sql.ReadRejected, sql.CountRejected, sql.CountForeign, sql.Remove([1])],
            static text => Assert.Equal(text.Split("FROM sched_outbox").Length, text.Split("READPAST").Length));
    }

    private static IEnumerable<string> ErrorsIn(string sql)
    {
        new TSql150Parser(initialQuotedIdentifiers: true).Parse(new StringReader(sql), out var errors);
        return errors.Select(static error => error.Message);
    }
}
