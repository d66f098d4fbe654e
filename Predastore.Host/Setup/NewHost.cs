namespace Predastore.Host.Setup;

/// <summary>The entries of one host, as <see cref="ClusterText"/> writes them.</summary>
/// <param name="Node">Its node number.</param>
/// <param name="Host">Its name or address.</param>
/// <param name="ControlPort">The port of its control plane.</param>
/// <param name="DataPort">The port of its data plane.</param>
internal sealed record NewHost(uint Node, string Host, int ControlPort, int DataPort)
{
    /// <summary>The folder of its metadata replica; null for none.</summary>
    public string? Db { get; init; }

    /// <summary>Empty for a host that only votes.</summary>
    public IReadOnlyList<(uint Id, string Path, int Weight)> Disks { get; init; } = [];
}

/// <summary>What a cluster takes over from a store of <c>s3d server</c>, which becomes its first host.</summary>
/// <param name="Db">The folder of the metadata.</param>
/// <param name="Disks">The folder of each storage id, from 1 on.</param>
/// <param name="Root">The access key that manages it.</param>
/// <param name="MasterKeys">The bytes of its master keys.</param>
/// <param name="PlainPort">Where its clients go on with plain HTTP; null for nowhere.</param>
internal sealed record FormerServer(
    string Db, IReadOnlyList<string> Disks, Config.RootKey Root, byte[] MasterKeys, int? PlainPort)
{
    /// <summary>Null for no console.</summary>
    public int? ConsolePort { get; init; } = ClusterText.ConsolePort;

    /// <summary>The server's other settings, as keys of the cluster file.</summary>
    public Config.SettingTables Settings { get; init; } = new();

    /// <summary>What changes for clients, and what the operator must provide on the new hosts.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];
}
