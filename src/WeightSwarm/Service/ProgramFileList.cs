using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// The files that make up the program. Its folder may hold anything else, such as a key backup or a state folder.
/// </summary>
internal static class ProgramFileList
{
    /// <summary>The bundled libtorrent, which only a development build lacks.</summary>
    public const string Libtorrent = "libtorrent-rasterbar.so.2.0";

    private const string Dependencies = "weightswarm.deps.json";

    private static readonly string[] _required = ["weightswarm", "libweightswarm_torrent.so", "libe_sqlite3.so"];

    // tests/packaging/archive compares an installation with the archive.
    private static readonly string[] _optional =
    [
        Libtorrent, "libstdc++.so.6", "libgcc_s.so.1", "libssl.so.3", "libcrypto.so.3",
        "copyright", "dotnet-notices.txt", "library-notices.txt", "libtorrent-copyright.txt", "alerts.yml",
        Dependencies, "weightswarm.runtimeconfig.json",
    ];

    /// <summary>Returns the names of the program's files in a folder.</summary>
    /// <exception cref="CommandException">A file that every build needs is missing.</exception>
    public static IReadOnlyList<string> Read(string folder)
    {
        if (_required.FirstOrDefault(name => !Exists(name)) is { } missing)
            throw new CommandException(
                ErrorCode.Setup,
                $"{Path.Combine(folder, missing)} is missing: unpack the whole archive, and run the program there");
        var managed = Exists(Dependencies) ? ReadManagedFiles(Path.Combine(folder, Dependencies)) : [];
        return [.. _required.Union(_optional).Union(managed).Where(Exists)];

        bool Exists(string name) => File.Exists(Path.Combine(folder, name));
    }

    /// <summary>Returns the assemblies and libraries of a build that was not compiled to native code.</summary>
    private static List<string> ReadManagedFiles(string path)
    {
        using var document = JsonDocument.Parse(File.ReadAllBytes(path));
        return
        [
            .. from target in document.RootElement.GetProperty("targets").EnumerateObject()
               from package in target.Value.EnumerateObject()
               from assets in package.Value.EnumerateObject()
               where assets.Name is "runtime" or "native"
               from file in assets.Value.EnumerateObject()
               select Path.GetFileName(file.Name),
        ];
    }
}
