using System.Collections.Concurrent;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Web.Http;

/// <summary>
/// The reasons why HTTP servers are unavailable, by setting. The servers cannot report these themselves, because their
/// pages depend on the diagnostics. Thread-safe.
/// </summary>
internal sealed partial class HttpServerProblems(ILogger<HttpServerProblems> log) : IDiagnosticSource
{
    private readonly ConcurrentDictionary<string, (string Cause, string Remedy)> _problems = new();

    /// <summary>Records a problem, and logs it if it is new. <paramref name="cause"/> starts in lower case.</summary>
    public void Report(Setting setting, string cause, string remedy)
    {
        if (!_problems.TryGetValue(setting.Name, out var known) || known.Cause != cause)
            LogUnavailable(setting.Name, cause, remedy);
        _problems[setting.Name] = (cause, remedy);
    }

    public void Clear(Setting setting)
    {
        if (_problems.TryRemove(setting.Name, out _)) LogResolved(setting.Name);
    }

    public IEnumerable<(string Setting, string Problem)> List() =>
        _problems.Select(problem => (problem.Key, problem.Value.Cause));

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => _problems.Select(problem => new Diagnostic(
        DiagnosticKinds.PortUnavailable, problem.Key,
        $"The setting {problem.Key} is not in effect: {problem.Value.Cause}. The node still stores and shares models",
        problem.Value.Remedy));

    [LoggerMessage(2929, LogLevel.Error, "{Setting} is not in effect: {Cause}. {Remedy}")]
    private partial void LogUnavailable(string setting, string cause, string remedy);

    [LoggerMessage(2912, LogLevel.Information, "The problem with {Setting} is resolved")]
    private partial void LogResolved(string setting);
}
