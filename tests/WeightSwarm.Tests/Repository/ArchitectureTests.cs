using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace WeightSwarm.Tests.Repository;

/// <summary>Allowed dependencies between projects and folders. Changing these changes the design.</summary>
public class ArchitectureTests
{
    private static readonly Dictionary<string, (string References, string Why)> _allowedReferences = new()
    {
        ["WeightSwarm"] = ("Control Core Export Formats Import Messages Node Platform Protos Torrent Web",
            "the program composes the others"),
        ["WeightSwarm.Web"] = ("Control Core Export Import Messages Node Platform Protos Torrent",
            "only the program may depend on the dashboard"),
        ["WeightSwarm.Control"] = ("Core Export Formats Import Messages Node Platform Protos Torrent",
            "the CLI works without the dashboard"),
        ["WeightSwarm.Export"] = ("Core Formats Import Messages Node Platform Protos Torrent",
            "restores use the hub and site clients"),
        ["WeightSwarm.Import"] = ("Core Formats Messages Node Platform Protos Torrent",
            "adding a model needs no way to get it back"),
        ["WeightSwarm.Formats"] = ("Core", "parsers do no I/O"),
        ["WeightSwarm.Node"] = ("Core Messages Platform Protos Torrent",
            "keeping copies alive needs none of the extras"),
        ["WeightSwarm.Platform"] = ("Core Messages Torrent", "it knows nothing of the daemon above it"),
        ["WeightSwarm.Protos"] = ("Messages", "an edit in handwritten code must not recompile generated code"),
        ["WeightSwarm.Messages"] = ("", "an edit in handwritten code must not recompile generated code"),
        ["WeightSwarm.Core"] = ("Messages", "decisions are pure, with no transport, engine or disk"),
        ["WeightSwarm.Torrent"] = ("", "it wraps the engine, and must be replaceable by another one"),
        ["WeightSwarm.Simulation"] = ("Core Formats Messages",
            "the simulator and the fuzzer run only code without I/O"),
    };

    [Fact]
    public void ProjectReferences_MatchTheDesign()
    {
        foreach (var (project, (expected, why)) in _allowedReferences)
        {
            var actual = GetItems(project, "ProjectReference")
                .Select(item =>
                    Path.GetFileNameWithoutExtension((string)item.Attribute("Include")!)["WeightSwarm.".Length..]);
            var listed = string.Join(' ', actual.Order());
            Assert.True(expected == listed, $"{project} must reference [{expected}], not [{listed}]: {why}");
        }
    }

    [Fact]
    public void EveryProjectInSrc_HasAllowedReferences() => RepositoryFiles.AssertNone(
        "a project in src/ is missing from the table of allowed references",
        RepositoryFiles.Below("src", ".csproj")
            .Where(path => !_allowedReferences.ContainsKey(Path.GetFileNameWithoutExtension(path))));

    [Theory]
    [InlineData("WeightSwarm.Core", "Google.Protobuf")]
    [InlineData("WeightSwarm.Messages", "Google.Protobuf")]
    [InlineData("WeightSwarm.Formats", "YamlDotNet")]
    [InlineData("WeightSwarm.Torrent")]
    public void PackageReferences_MatchTheDesign(string project, params string[] packages)
    {
        // PrivateAssets="all" marks build-time tools.
        var actual = GetItems(project, "PackageReference")
            .Where(item => (string?)item.Attribute("PrivateAssets") != "all")
            .Select(item => (string)item.Attribute("Include")!);
        Assert.True(packages.SequenceEqual(actual),
            $"{project} may use the packages [{string.Join(", ", packages)}], not [{string.Join(", ", actual)}]");
    }

    [Fact]
    public void Core_HasNoFrameworkReference() => Assert.Empty(GetItems("WeightSwarm.Core", "FrameworkReference"));

    [Theory]
    [InlineData("WeightSwarm", "WeightSwarm.Cli")]
    [InlineData("WeightSwarm.Core", "WeightSwarm.Core")]
    [InlineData("WeightSwarm.Control", "WeightSwarm.Control")]
    [InlineData("WeightSwarm.Export", "WeightSwarm.Export")]
    [InlineData("WeightSwarm.Formats", "WeightSwarm.Formats")]
    [InlineData("WeightSwarm.Import", "WeightSwarm.Import")]
    [InlineData("WeightSwarm.Node", "WeightSwarm.Node")]
    [InlineData("WeightSwarm.Platform", "WeightSwarm.Platform")]
    [InlineData("WeightSwarm.Web", "WeightSwarm.Web")]
    [InlineData("WeightSwarm.Torrent", "WeightSwarm.Torrent")]
    public void SiblingFolders_HaveNoDependencyCycle(string project, string rootNamespace) =>
        RepositoryFiles.AssertNone(
            "folders must not depend on each other: return a result from the lower one, or move the shared type down",
            FolderDependencies.Read(project, rootNamespace).FindCycles());

    [Theory]
    [InlineData("A/X.cs", "using P.B;", "B/Y.cs", "using P.A;", "A uses B in X.cs, B uses A in Y.cs")]
    [InlineData("L/A/X.cs", "using P.L.B;", "L/B/Y.cs", "A.X x;", "L/A uses L/B in X.cs, L/B uses L/A in Y.cs")]
    [InlineData("L/A/X.cs", "using P.M.B;", "M/B/Y.cs", "P.L.A.X x;", "L uses M in X.cs, M uses L in Y.cs")]
    [InlineData("L/X.cs", "using P.L.B;", "L/B/Y.cs", "P.L.X x;", "")]
    [InlineData("A/X.cs", "using P.B;", "B/Y.cs", "// P.A.X", "")]
    public void CycleDetection_CoversNestedFolders_ButNotParentAndChild(
        string firstPath, string firstCode, string secondPath, string secondCode, string expected) => Assert.Equal(
        expected,
        string.Concat(new FolderDependencies("P", [(firstPath, firstCode), (secondPath, secondCode)]).FindCycles()));

    [Fact]
    public void Types_AreNotSplitAcrossFiles() => RepositoryFiles.AssertNone(
        "a type spread over several files has several jobs: give each job its own type",
        RepositoryFiles.Below("src", ".cs").Concat(RepositoryFiles.Below("tests", ".cs"))
            .SelectMany(path => GetPartialTypes(path).Select(type => (Type: type, Path: path)))
            .Distinct().GroupBy(part => part.Type, part => part.Path).Where(type => type.Count() > 1)
            .Select(type => $"{type.Key}: {string.Join(", ", type)}"));

    [Fact]
    public void EveryProjectInSrc_HasAReadme() => Assert.Empty(RepositoryFiles.Below("src", ".csproj")
        .Select(path => $"{Path.GetDirectoryName(path)}/README.md").Except(RepositoryFiles.All));

    [Fact]
    public void Internals_AreVisibleOnlyToTests() => RepositoryFiles.AssertNone(
        "make public what another project needs",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ""),
            new Regex("InternalsVisibleTo(?!.*(Tests|TestSupport|Benchmarks|Simulation)\")")));

    [Fact]
    public void MutableReplicas_StayInStorage() => RepositoryFiles.AssertNone(
        "use IReadOnlyReplicaTable, and ask ReplicaWorkQueue for changes",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs").Except(RepositoryFiles.Below("src/WeightSwarm.Node/Storage", ".cs"))
                .Except(["src/WeightSwarm.Node/Hosting/StorageServices.cs"]),
            new Regex(@"\b(ReplicaTable|LocalReplica|LocalSlice|ReplicaFolder)\b")));

    // The analyser cannot switch one ban alone. It is off in the files of Storage that may delete, and in Import it
    // bans only deletions. DownloadJobStore uses the state folder.
    [Theory]
    [InlineData("src/WeightSwarm.Node/Storage")]
    [InlineData("src/WeightSwarm.Import/Downloads")]
    public void CodeOnDonatedDisks_MakesNoDirectFileCalls(string folder) => RepositoryFiles.AssertNone(
        "use DiskFiles, which applies the folder's timeout",
        RepositoryFiles.Matches(
            RepositoryFiles.Below(folder, ".cs").Where(file => Path.GetFileName(file) != "DownloadJobStore.cs"),
            new Regex(@"(?<![\w.])(File|Directory|Posix|FileMetadata|FileFlusher|HardLink)\.\w+\(" +
                @"|new (FileInfo|DirectoryInfo|FileStream)\(")));

    [Fact]
    public void StatesAndErrorCodes_AreNotComparedWithLiterals() => RepositoryFiles.AssertNone(
        "a misspelt literal compiles: use ErrorCode or ReplyStateReader",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs"),
            new Regex(@"\b(State|Phase|Risk|Standing|Code|CodeName|Status|Action|Outcome|Health)" +
                @"( is( not)? \(?| [=!]= |: )""[a-z]")));

    [Fact]
    public void UnsafeCode_IsOnlyInTorrent() => RepositoryFiles.AssertNone(
        "only WeightSwarm.Torrent may contain unsafe code, so that a bug elsewhere cannot corrupt memory",
        RepositoryFiles.All
            .Where(path => Path.GetExtension(path) is ".csproj" or ".props" or ".targets")
            .Where(path => Path.GetFileName(path) != "WeightSwarm.Torrent.csproj")
            .Where(path => RepositoryFiles.Text(path).Contains("AllowUnsafeBlocks", StringComparison.Ordinal)));

    [Fact]
    public void SystemClock_IsOnlyUsedInCompositionRoots() => RepositoryFiles.AssertNone(
        "take a TimeProvider or an Instant as an argument so that tests can control time; only composition roots use " +
        "the system clock",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs").Where(path =>
                !path.StartsWith("src/WeightSwarm.Node/Hosting/", StringComparison.Ordinal)
                && path != "src/WeightSwarm/Program.cs"),
            new Regex(@"\bDateTime(Offset)?\.(UtcNow|Now|Today)\b|\bTimeProvider\.System\b")));

    [Fact]
    public void TemporaryEngines_ComeOnlyFromTheirFactory() => RepositoryFiles.AssertNone(
        "use TemporaryEngineFactory, which applies the owner's address and limits",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs").Except(RepositoryFiles.Below("src/WeightSwarm.Torrent", ".cs"))
                .Where(path => Path.GetFileName(path)
                    is not ("TemporaryEngineFactory.cs" or "TorrentEngineHost.cs" or "NetworkingServices.cs")),
            new Regex(@"\b(LibtorrentEngine\.Create|(ITorrent|Libtorrent)EngineFactory|new TorrentEngineHost)")));

    [Fact]
    public void EnginesWithoutLimits_AreOnlyForCommandsWithoutADaemon() => RepositoryFiles.AssertNone(
        "in the daemon, take TemporaryEngineFactory as a constructor argument",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs").Except(RepositoryFiles.Below("src/WeightSwarm.Control/Client", ".cs"))
                .Except(["src/WeightSwarm.Export/Restore/StandaloneDownloader.cs"]),
            new Regex(@"\bTemporaryEngineFactory\.CreateStandalone\b")));

    [Fact]
    public void Sql_IsOnlyInStore() => RepositoryFiles.AssertNone(
        "SQL belongs in Node/State/Store: add a method to the store",
        RepositoryFiles.Matches(
            RepositoryFiles.Below("src", ".cs").Where(path =>
                !path.StartsWith("src/WeightSwarm.Node/State/Store/", StringComparison.Ordinal)),
            new Regex(@"\bSqlite(Command|Connection|DataReader|Transaction)\b")));

    /// <summary>Returns the full names of a file's partial types, which source generators may complete.</summary>
    private static IEnumerable<string> GetPartialTypes(string path)
    {
        var text = RepositoryFiles.Text(path);
        var space = Regex.Match(text, @"^namespace ([\w.]+);", RegexOptions.Multiline).Groups[1].Value;
        return Regex.Matches(
                text, @"^\s*(?:\w+ )*partial (?:record struct|record class|class|struct|record|interface) (\w+)",
                RegexOptions.Multiline)
            .Select(type => $"{space}.{type.Groups[1].Value}");
    }

    private static IEnumerable<XElement> GetItems(string project, string kind)
    {
        var path = RepositoryFiles.All.Single(path => Path.GetFileName(path) == project + ".csproj");
        return XDocument.Load(RepositoryFiles.Absolute(path)).Descendants(kind);
    }
}
