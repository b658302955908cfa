using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>labels</c> and <c>labels set</c>.</summary>
internal sealed class NodeLabelHandler(SwarmHandle swarm, NodeStore store, NetworkMembershipService network)
{
    private const int MaxLabelLength = 64;

    public async Task<LabelsReply> SetLabelsAsync(SetLabelsRequest request, CancellationToken cancellation)
    {
        var current = store.Labels.Get();
        network.SetLabels(new FailureDomainLabels(
            request.HasOperator ? ReadLabel(request.Operator, "operator") : current.Operator,
            request.HasSite ? ReadLabel(request.Site, "site") : current.Site,
            request.HasAsn ? request.Asn : current.Asn,
            request.HasCountry ? ReadCountry(request.Country) : current.Country));
        return await ShowLabelsAsync(cancellation);
    }

    public Task<LabelsReply> ShowLabelsAsync(CancellationToken cancellation)
    {
        var labels = store.Labels.Get();
        return swarm.QueryAsync(core => BuildReply(core, labels), cancellation);
    }

    private static LabelsReply BuildReply(SwarmCore? core, FailureDomainLabels labels)
    {
        var reply = new LabelsReply
        {
            Operator = labels.Operator,
            Site = labels.Site,
            Asn = labels.Asn,
            Country = labels.Country,
            Domains = core?.Charter?.Policy.Domains.ToString().ToLowerInvariant() ?? "",
        };
        if (core is null) return reply;
        var others = core.Nodes.Where(node => node.Key != core.Self).ToList();
        reply.SameOperator.AddRange(others
            .Where(n => labels.Operator.Length > 0 && n.Value.Operator == labels.Operator).Select(n => $"{n.Key}"));
        reply.SameSite.AddRange(others
            .Where(n => labels.Site.Length > 0 && n.Value.Site == labels.Site).Select(n => $"{n.Key}"));
        reply.OthersInAsn = (uint)others.Count(n => labels.Asn > 0 && n.Value.Asn == labels.Asn);
        reply.OthersInCountry =
            (uint)others.Count(n => labels.Country.Length > 0 && n.Value.Country == labels.Country);
        return reply;
    }

    private static string ReadCountry(string text)
    {
        var country = text.Trim().ToUpperInvariant();
        return country.Length == 0 || RecordBodyCodec.IsCountry(country) ? country
            : throw CommandException.Usage("bad-label", "--country takes a two-letter ISO 3166-1 code, such as DE");
    }

    private static string ReadLabel(string text, string name)
    {
        var label = text.Trim();
        if (label.Length > MaxLabelLength)
            throw CommandException.Usage(
                "bad-label", $"--{name} has {label.Length} characters; at most {MaxLabelLength} are accepted");
        if (label.Any(c => char.IsControl(c) || char.GetUnicodeCategory(c) is UnicodeCategory.Format))
            throw CommandException.Usage(
                "bad-label", $"--{name} contains unprintable characters; remove them");
        return label;
    }
}
