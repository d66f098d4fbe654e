namespace Predastore.Cluster.Tests.Links;

/// <summary>Packets that one host loses, as nftables expressions. An empty expression matches all packets.</summary>
/// <param name="Name">For reports, and for <c>LINK_FAULTS</c>.</param>
/// <param name="Sent">Those that the host sends.</param>
/// <param name="Received">Those that are sent to it.</param>
internal sealed record LinkFault(string Name, string[] Sent, string[] Received)
{
    private const string Large = "meta length > 1400";

    public static readonly LinkFault Host = Both("host", "");

    public static readonly LinkFault DataPort = Both("data port", Port(9991)) with { IsDataPath = true };

    public static readonly LinkFault[] All =
    [
        Host,
        DataPort,
        new("cannot send", [""], []),
        new("cannot receive", [], [""]),
        Both("one link", "") with { IsOneLink = true },
        new("one direction of one link", [""], []) { IsOneLink = true },
        DataPort with { Name = "data port on one link", IsOneLink = true },
        new("connections to its data port", [], ["th dport 9991"]) { IsDataPath = true },
        new("connections from it to data ports", ["th dport 9991"], []) { IsDataPath = true },
        Both("peer port", Port(6660)),
        new("connections to its peer port", [], ["th dport 6660"]),
        Both("membership port", Port(6661)),
        Both("udp", "ip protocol udp"),
        Both("large packets", Large),
        new("large packets to it", [], [Large]),
        new("large packets from it", [Large], []),
    ];

    /// <summary>True if only the packets to and from one other host are lost.</summary>
    public bool IsOneLink { get; init; }

    /// <summary>True if the peer port keeps working, so that the status must name the data port.</summary>
    public bool IsDataPath { get; init; }

    /// <summary>For <see cref="Formation.BridgedHosts.DropAsync"/>.</summary>
    public Func<int, int, IEnumerable<string>> At(int host, int peer = 0) => (from, to)
        => IsOneLink && from != peer && to != peer ? [] : from == host ? Sent : to == host ? Received : [];

    private static LinkFault Both(string name, params string[] matches) => new(name, matches, matches);

    private static string[] Port(int port) => [$"th dport {port}", $"th sport {port}"];
}
