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
    [InlineData(OutboxSql.CountRejected)]
    [InlineData(OutboxSql.CountForeign)]
    public void The_SQL_Server_parser_accepts_the_shared_SQL(string sql) => Assert.Empty(ErrorsIn(sql));

    [Fact]
    public void The_SQL_Server_parser_accepts_the_SQL_Server_dialect()
    {
        var sql = OutboxSql.SqlServer;
        Assert.All(
            [sql.BeforeTable + sql.Tables, sql.RequireTransaction + sql.Add, sql.AddOrdered, sql.Find, sql.Read,
                sql.ReadRejected, sql.ReadOldVersions, OutboxSql.Remove([1, 2])],
            static text => Assert.Empty(ErrorsIn(text)));
        Assert.NotEmpty(ErrorsIn(OutboxSql.MySql.Read));
    }

    private static IEnumerable<string> ErrorsIn(string sql)
    {
        new TSql150Parser(initialQuotedIdentifiers: true).Parse(new StringReader(sql), out var errors);
        return errors.Select(static error => error.Message);
    }
}
