using Microsoft.EntityFrameworkCore;

internal sealed record User(Guid Id, string Mail, string? Zone);
internal sealed record Order(Guid Id, string Status);
internal sealed record Blob(Guid Id, string Text, DateTime CreatedAt);

internal sealed class Db(DbContextOptions<Db> options, TimeProvider time) : DbContext(options)
{
    public DbSet<User> Users => Set<User>();
    public DbSet<Order> Orders => Set<Order>();
    public DbSet<Blob> Blobs => Set<Blob>();

    public async Task<Blob> AddBlobAsync(Stream body)
    {
        using var reader = new StreamReader(body);
        return Blobs.Add(new Blob(Guid.NewGuid(), await reader.ReadToEndAsync(), time.GetUtcNow().UtcDateTime)).Entity;
    }

    public Task<string> ReadBlobAsync(Guid id, CancellationToken cancellationToken) =>
        Blobs.Where(blob => blob.Id == id).Select(blob => blob.Text).SingleAsync(cancellationToken);
}
