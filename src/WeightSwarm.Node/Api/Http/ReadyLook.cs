using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Api.Http;

/// <summary>Whether the daemon works, and not only runs.</summary>
internal sealed class ReadyLook(IHostApplicationLifetime lifetime, SwarmInbox inbox)
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(5);

    /// <summary>Empty when it does; else why not, in words.</summary>
    public async Task<string> ProblemAsync(CancellationToken cancellation)
    {
        if (lifetime.ApplicationStopping.IsCancellationRequested) return "it is stopping";
        if (!lifetime.ApplicationStarted.IsCancellationRequested) return "it is starting";
        try
        {
            await inbox.AskAsync(core => core is not null, cancellation).WaitAsync(_patience, cancellation);
            return "";
        }
        catch (TimeoutException)
        {
            return $"it does not get to its work: nothing was decided for {_patience.TotalSeconds} seconds";
        }
    }
}
