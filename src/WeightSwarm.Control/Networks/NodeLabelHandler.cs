using WeightSwarm.Control.Server;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>labels</c> and <c>labels set</c>.</summary>
public sealed class NodeLabelHandler(SwarmHandle swarm, NodeStore store, NodeDescriptionPublisher description)
    : IControlHandler
{
    private const int MaxLabelLength = 64;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("ShowLabels", ShowLabelsAsync), new("SetLabels", SetLabelsAsync)];

    /// <summary>Changes the name and the labels that the request has.</summary>
    public async Task<LabelsReply> SetLabelsAsync(SetLabelsRequest request, CancellationToken cancellation)
    {
        var current = store.Values.Labels.Get();
        var labels = new FailureDomainLabels(
            request.HasOperator ? ReadLabel(request.Operator, "operator") : current.Operator,
            request.HasSite ? ReadLabel(request.Site, "site") : current.Site,
            request.HasAsn ? request.Asn : current.Asn,
            request.HasCountry ? ReadCountry(request.Country) : current.Country);
        var name = NodeName.Clean(request.Name);
        if (NodeName.Validate(name) is { } problem) throw new CommandException(ErrorCode.BadLabel, problem);
        if (request.HasName) store.Values.Name.Save(name.Length == 0 ? null : name);
        description.SetLabels(labels);
        return await ShowLabelsAsync(cancellation);
    }

    /// <summary>Returns this node's name and labels, and who shares them.</summary>
    public async Task<LabelsReply> ShowLabelsAsync(CancellationToken cancellation)
    {
        var labels = store.Values.Labels.Get();
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var reply = new LabelsReply
        {
            Name = store.Values.Name.Get() ?? "",
            Operator = labels.Operator,
            Site = labels.Site,
            Asn = labels.Asn,
            Country = labels.Country,
            Domains = snapshot?.Charter?.Policy.Domains.ToString().ToLowerInvariant() ?? "",
        };
        if (snapshot is null) return reply;
        var others = snapshot.Nodes.Where(node => node.Key != snapshot.Self).ToList();
        reply.SameOperator.AddRange(others
            .Where(n => labels.Operator.Length > 0 && n.Value.Operator == PlainText.Sanitise(labels.Operator))
            .Select(n => $"{n.Key}"));
        reply.SameSite.AddRange(others
            .Where(n => labels.Site.Length > 0 && n.Value.Site == PlainText.Sanitise(labels.Site))
            .Select(n => $"{n.Key}"));
        reply.OthersInAsn = (uint)others.Count(n => labels.Asn > 0 && n.Value.Asn == labels.Asn);
        reply.OthersInCountry =
            (uint)others.Count(n => labels.Country.Length > 0 && n.Value.Country == labels.Country);
        return reply;
    }

    private static string ReadCountry(string text)
    {
        var country = text.Trim().ToUpperInvariant();
        return country.Length == 0 || RecordBodyCodec.IsCountry(country) ? country
            : throw new CommandException(
                ErrorCode.BadLabel, "--country takes a two-letter ISO 3166-1 code, such as DE");
    }

    private static string ReadLabel(string text, string name)
    {
        var label = text.Trim();
        if (label.Length > MaxLabelLength)
            throw new CommandException(
                ErrorCode.BadLabel, $"--{name} has {label.Length} characters; at most {MaxLabelLength} are accepted");
        if (label.Any(c => char.IsControl(c) || char.GetUnicodeCategory(c) is UnicodeCategory.Format))
            throw new CommandException(ErrorCode.BadLabel, $"--{name} contains unprintable characters; remove them");
        return label;
    }
}
