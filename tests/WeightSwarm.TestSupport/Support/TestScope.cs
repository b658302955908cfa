using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// The running test, or the class or collection whose fixture is running. It seeds the daemons that are started in it,
/// and knows their logs in case of a failure.
/// </summary>
internal sealed class TestScope(string name, TestScope? parent)
{
    private const int MaxNameLength = 150;

    private static readonly ConcurrentDictionary<string, TestScope> _byId = new();

    private readonly ConcurrentQueue<(string Name, IEnumerable<string> Lines)> _logs = new();
    private int _seeds;

    /// <summary>The seed of the whole run. It is fixed by default, so that all runs have the same node ids.</summary>
    public static string RunSeed { get; } = Environment.GetEnvironmentVariable("WEIGHTSWARM_SEED") ?? "1";

    public static TestScope Current
    {
        get
        {
            var context = TestContext.Current;
            var collection = context.TestCollection ?? throw new InvalidOperationException("no test is running");
            // The rest of a collection's name is an ID, which differs between checkouts.
            var scope = Open(collection.UniqueID, collection.TestCollectionDisplayName.Split(" (id:")[0], null);
            if (context.TestClass is { } type) scope = Open(type.UniqueID, type.TestClassName, scope);
            return context.Test is { } test ? Open(test.UniqueID, test.TestDisplayName, scope) : scope;
        }
    }

    private IEnumerable<(string Name, IEnumerable<string> Lines)> Logs => (parent?.Logs ?? []).Concat(_logs);

    /// <summary>Returns the scope with xunit's unique ID; null if nothing has used it.</summary>
    public static TestScope? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>Releases the logs of the scope with xunit's unique ID.</summary>
    public static void End(string id) => _byId.TryRemove(id, out _);

    /// <summary>Returns 32 bytes that depend only on the run's seed, this scope's name and the calls so far.</summary>
    public byte[] NextSeed() => Hash($"{RunSeed} {name} {Interlocked.Increment(ref _seeds)}");

    /// <summary>Registers a log, which is read only after a failure and may still be growing then.</summary>
    public void AddLog(string daemon, IEnumerable<string> lines) => _logs.Enqueue((daemon, lines));

    /// <summary>
    /// Writes the logs, including those of shared fixtures, to a folder below <paramref name="root"/>. Returns its
    /// path, or null if there are none.
    /// </summary>
    public string? SaveLogs(string root)
    {
        if (!Logs.Any()) return null;
        // The hash separates the cases of a theory.
        var folder = Path.Combine(root, $"{ToFileName(name)}-{Convert.ToHexStringLower(Hash(name))[..6]}");
        Directory.CreateDirectory(folder);
        foreach (var (index, log) in Logs.Index())
            File.WriteAllLines(Path.Combine(folder, $"{index}-{ToFileName(log.Name)}.log"), log.Lines);
        return folder;
    }

    private static TestScope Open(string id, string name, TestScope? parent) =>
        _byId.GetOrAdd(id, _ => new TestScope(name, parent));

    private static byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));

    private static string ToFileName(string text) => string.Concat(
        text.Split('(')[0].TakeLast(MaxNameLength).Select(c => char.IsAsciiLetterOrDigit(c) || c == '.' ? c : '_'));
}
