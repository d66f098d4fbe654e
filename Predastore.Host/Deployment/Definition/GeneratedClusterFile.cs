using System.Buffers.Text;
using System.Text;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;

namespace Predastore.Host.Deployment.Definition;

/// <summary>Writes a definition as a cluster file, which is the form in which backups keep it for restores.</summary>
internal static class GeneratedClusterFile
{
    public const string StateLine = "# member: ";

    /// <summary>
    /// The text has no secret in plain: a cluster file needs an access key, so it gets one that no node accepts.
    /// </summary>
    public static byte[] TextOf(MemberState state, ClusterAuthority authority) => Encoding.UTF8.GetBytes(
        $"""
        # Generated for 's3d recover'. 's3d server' overwrites this file, and does not accept its access key.
        {StateLine}{Base64Url.EncodeToString(state.Encode())}
        version = 1
        region = "{state.Definition.Region}"

        [rs]
        data = {state.Definition.Data}
        parity = {state.Definition.Parity}

        [cluster]
        port = {PeerPorts.DefaultControl}

        [[auth]]
        access_key_id = "{StatusTarget.GeneratedKeyId}"
        secret_access_key = "{authority.Derive("unused access key")}"
        account_id = "{StoreNote.Account}"
        {string.Concat(DefinitionMap.DbsOf(state.Definition).Select(EntryText.Of))}
        {string.Concat(DefinitionMap.StoragesOf(state.Definition, PeerPorts.DefaultControl).Select(disk => EntryText.Of(disk)))}
        """);
}
