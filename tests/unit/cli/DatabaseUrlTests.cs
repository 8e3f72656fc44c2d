using Sched.Cli;
using Sched.Cli.Outbox;
using Xunit;

namespace Sched.Tests.Cli;

public sealed class DatabaseUrlTests
{
    [Theory]
    [InlineData("postgres://db", "Host=db")]
    [InlineData("postgresql://a:p%40%3B%2F@db:6432/s", "Username=a;Password=\"p@;/\";Host=db;Port=6432;Database=s")]
    [InlineData("postgresql+psycopg://a:p@ss@[::1]/shop", "Username=a;Password=p@ss;Host=::1;Database=shop")]
    [InlineData("postgresql:///shop?host=/run/postgresql", "Database=shop;Host=/run/postgresql")]
    [InlineData("postgres://db?sslmode=verify-full&schema=jobs", "Host=db;SSL Mode=VerifyFull;Search Path=jobs")]
    [InlineData("Host=db;Database=shop", "Host=db;Database=shop")]
    public void A_URL_becomes_a_connection_string(string text, string expected) =>
        Assert.Equal(expected, DatabaseUrl.Parse(text).ConnectionString);

    [Theory]
    [InlineData("mysql://a:secret@db/shop")]
    [InlineData("postgres://a:sec/secret@db/shop")]
    [InlineData("postgres://a:secret@db/shop?sslmode=always")]
    [InlineData("postgres://a:secret@db/shop?pool=5")]
    [InlineData("postgres://a:secret@db:99999999999/shop")]
    [InlineData("postgres://a:secret@db1,db2/shop")]
    [InlineData("postgres://a:secret@/shop")]
    [InlineData("Host=db;secret=1")]
    public void An_invalid_text_is_rejected_without_its_password(string text) => Assert.DoesNotContain(
        "secret", Assert.Throws<UsageException>(() => DatabaseUrl.Parse(text)).ToString(), StringComparison.Ordinal);
}
