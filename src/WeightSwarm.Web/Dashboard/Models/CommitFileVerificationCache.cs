using System.Collections.Concurrent;
using WeightSwarm.Control.Models;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>
/// Checks in the background that a model's files match its Git commit, and caches the result for an hour, because the
/// check reads files and an open page polls every few seconds.
/// </summary>
internal sealed class CommitFileVerificationCache(ModelCommandHandler models, Clock clock)
{
    private const int MaxEntries = 100;
    private static readonly TimeSpan _lifetime = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, (long Since, Task<ProofInfo> Proof)> _checks = new();

    /// <summary>
    /// Returns whether the model with this info-hash matches its Git commit. Starts that check if no result is cached,
    /// and returns null while it is running.
    /// </summary>
    public ProofInfo? GetOrStartCheck(string model)
    {
        if (_checks.TryGetValue(model, out var check) && clock.Time.GetElapsedTime(check.Since) < _lifetime)
            return check.Proof.IsCompletedSuccessfully ? check.Proof.Result : null;
        if (_checks.Count >= MaxEntries) _checks.Clear();
        _checks[model] = (clock.Time.GetTimestamp(), Task.Run(() => CheckAsync(model)));
        return null;
    }

    private async Task<ProofInfo> CheckAsync(string model)
    {
        try
        {
            var request = new ShowRequest { Model = model, WithProof = true };
            return (await models.ShowAsync(request, CancellationToken.None)).Proof;
        }
        catch (CommandException e)
        {
            return new ProofInfo { Problem = e.Message };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new ProofInfo { Problem = $"the files could not be checked against their Git commit: {e.Message}" };
        }
    }
}
