using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public class LabelsTests
{
    private const string SubnetNote =
        "Copies on nodes with the same operator, site or subnet count as one.\nThe network tries to keep no more " +
        "than half of a model's copies with any one internet provider, and no more than two thirds in any one country.";

    [Theory]
    [InlineData("subnet", SubnetNote)]
    [InlineData("node", "In this network each node's copy counts separately, whatever the node's labels.")]
    [InlineData("", "These labels are published once this node joins a network.")]
    public async Task Labels_AsText_ShowSharingNodesAndEffect(string domains, string note)
    {
        var reply = new LabelsReply
        {
            Operator = "acme",
            Domains = domains,
            SameOperator = { Samples.NodeA },
            Asn = 3320,
            OthersInAsn = 2,
            Country = "DE",
        };
        var run = await FakeDaemon.Run(reply, "labels");
        Assert.Equal("Operator:    acme (shared with 1 other node)\nSite:        -\nASN:         AS3320 (shared " +
            $"with 2 other nodes)\nCountry:     DE\n{note}\n", run.Out);
    }

    [Fact]
    public async Task Labels_AsJson_NameTheNodes()
    {
        var reply = new LabelsReply
        {
            Operator = "acme",
            Domains = "subnet",
            SameOperator = { Samples.NodeA },
            Asn = 3320,
            OthersInAsn = 2,
        };
        var run = await FakeDaemon.Run(reply, "labels", "--json");
        AssertJson.Equal($$"""
            {
              "schema": "weightswarm.labels/1",
              "operator": "acme",
              "site": null,
              "same_operator": [
                "{{Samples.NodeA}}"
              ],
              "same_site": [],
              "asn": 3320,
              "others_in_asn": 2,
              "country": null,
              "others_in_country": 0,
              "domains": "subnet"
            }

            """.ReplaceLineEndings("\n"), run.Out);
    }

    [Fact]
    public async Task LabelsSet_WithoutALabel_IsAUsageError()
    {
        var run = await FakeDaemon.Run(new LabelsReply(), "labels", "set");
        Assert.Equal(2, run.Code);
        Assert.Contains(
            "specify at least one of --operator NAME, --site NAME, --asn NUMBER and --country CODE", run.Error,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("AS")]
    [InlineData("AS-1")]
    [InlineData("4294967296")]
    [InlineData("ASAS1")]
    public async Task LabelsSet_InvalidAsn_IsAUsageError(string asn)
    {
        var run = await FakeDaemon.Run(new LabelsReply(), "labels", "set", "--asn", asn);
        Assert.Equal(2, run.Code);
        Assert.Contains($"'{asn}' is not an autonomous system number", run.Error, StringComparison.Ordinal);
    }
}
