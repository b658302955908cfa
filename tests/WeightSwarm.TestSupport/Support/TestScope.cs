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

    private static readonly AsyncLocal<TestScope> _current = new();

    private readonly ConcurrentQueue<(string Name, IEnumerable<string> Lines)> _logs = new();
    private int _seeds;

    /// <summary>The seed of the whole run. It is fixed by default, so that all runs have the same node ids.</summary>
    public static string RunSeed { get; } = Environment.GetEnvironmentVariable("WEIGHTSWARM_SEED") ?? "1";

    public static TestScope Current => _current.Value ?? throw new InvalidOperationException("no test is running");

    private IEnumerable<(string Name, IEnumerable<string> Lines)> Logs => (parent?.Logs ?? []).Concat(_logs);

    /// <summary>Starts a nested scope, which ends with the calling asynchronous method.</summary>
    public static void Enter(string name) => _current.Value = new TestScope(name, _current.Value);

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

    private static byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));

    private static string ToFileName(string text) => string.Concat(
        text.Split('(')[0].TakeLast(MaxNameLength).Select(c => char.IsAsciiLetterOrDigit(c) || c == '.' ? c : '_'));
}
