using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>open: lets who may command the daemon do so in a browser.</summary>
internal sealed class WebVerbs(OwnerPass pass, LocalWebPort port)
{
    public Task<OpenWebReply> OpenAsync() =>
        Task.FromResult(new OpenWebReply { Address = pass.Link(), Port = (uint)port.Number });
}
