namespace Predastore.Cluster.Tests.Harness;

/// <summary>
/// Tests that use a browser, and tests that add network interfaces to this machine. They run one at a time, because Chromium
/// aborts all its requests with ERR_NETWORK_CHANGED when any interface gets or loses an address.
/// </summary>
[CollectionDefinition(Name)]
public sealed class HostInterfaces
{
    public const string Name = "host interfaces";
}
