using System.Collections.Concurrent;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>
/// Checks a model's commit proof in the background and caches the result for an hour. The check reads files, and an
/// open page polls every few seconds.
/// </summary>
internal sealed class ProofLook(ModelVerbs models, Clock clock)
{
    private const int MaxKept = 100;
    private static readonly TimeSpan _keptFor = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, (long Since, Task<ProofInfo> Proof)> _looks = new();

    /// <summary>Returns the result, starting a check if necessary; null while the check is running.</summary>
    /// <param name="model">The info-hash.</param>
    public ProofInfo? Of(string model)
    {
        if (_looks.TryGetValue(model, out var look) && clock.Time.GetElapsedTime(look.Since) < _keptFor)
            return look.Proof.IsCompletedSuccessfully ? look.Proof.Result : null;
        if (_looks.Count >= MaxKept) _looks.Clear();
        _looks[model] = (clock.Time.GetTimestamp(), Task.Run(() => CheckAsync(model)));
        return null;
    }

    private async Task<ProofInfo> CheckAsync(string model)
    {
        try
        {
            var request = new ShowRequest { Model = model, WithProof = true };
            return (await models.ShowAsync(request, CancellationToken.None)).Proof;
        }
        catch (ControlException e)
        {
            return new ProofInfo { Problem = e.Message };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new ProofInfo { Problem = $"the proof could not be checked: {e.Message}" };
        }
    }
}
