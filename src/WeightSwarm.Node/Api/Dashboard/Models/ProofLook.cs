using System.Collections.Concurrent;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>
/// Checks which commit a model is bound to. That reads files, and a page that is open asks every few seconds: so it is
/// done beside the page, and once an hour.
/// </summary>
internal sealed class ProofLook(ModelVerbs models, Clock clock)
{
    private const int MaxKept = 100;
    private static readonly TimeSpan _keptFor = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, (long Since, Task<ProofInfo> Proof)> _looks = new();

    /// <summary>What was found; null while it is being checked.</summary>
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
            return new ProofInfo { Problem = $"it could not be checked now: {e.Message}" };
        }
    }
}
