using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Status;

namespace Predastore.Host.Commands;

/// <summary>The option <c>--node</c>, which takes a number or a name.</summary>
internal sealed class NodeOption : Option<string?>
{
    public NodeOption(string description)
        : base("--node") => (Description, HelpName) = (description, "NODE");

    /// <summary>Null without the option.</summary>
    public NumberOrName? Read(ParseResult result) => result.GetValue(this) is { } word ? new(Name, word) : null;

    /// <summary>Null without the option. A number is not checked.</summary>
    /// <exception cref="StartupException">The name fits no node of the file, or several.</exception>
    public uint? NumberIn(ClusterMap file, ParseResult result) => Read(result)?.NodeAmong(ClusterNames.Of(file).Nodes);
}
