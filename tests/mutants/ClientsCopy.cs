using System.Diagnostics;

namespace Sched.Tests.Mutants;

/// <summary>A copy of the Python and Node.js clients with some source files replaced.</summary>
internal sealed class ClientsCopy : IDisposable
{
    private const string Modules = "node/node_modules";

    private static readonly string[] Sources = ["python/src", "node/src"];
    private static readonly string[] Files = ["node/package.json", "node/tsconfig.json"];

    /// <param name="changed">The new contents of files in the checkout, by full path.</param>
    public ClientsCopy(string root, string location, IReadOnlyDictionary<string, string> changed)
    {
        Location = location;
        Dispose();
        var clients = Path.Combine(root, "clients");
        Array.ForEach(Sources, name => MutantWorkspace.Copy(Path.Combine(clients, name), Path.Combine(location, name)));
        Array.ForEach(Files, name => File.Copy(Path.Combine(clients, name), Path.Combine(location, name)));
        Directory.CreateSymbolicLink(Path.Combine(location, Modules), Path.Combine(clients, Modules));
        foreach (var (path, text) in changed)
        {
            File.WriteAllText(Path.Combine(location, Path.GetRelativePath(clients, path)), text);
        }

        using var build = Process.Start("npm", ["run", "--prefix", $"{location}/node", "--silent", "build"]);
        build.WaitForExit();
        if (build.ExitCode != 0)
        {
            throw new InvalidDataException("The copy of the Node.js client does not compile. Run 'make node-client'.");
        }
    }

    public string Location { get; }

    public void Dispose()
    {
        if (Directory.Exists(Location))
        {
            Directory.Delete(Location, recursive: true);
        }
    }
}
