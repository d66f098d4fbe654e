using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Replication;

/// <summary>Short ways to write replication rules, and to allow their destinations.</summary>
internal static class Documents
{
    public const string Copies = "arn:aws:s3:::dr/copies";

    public static string Of(params string[] rules)
        => $"<ReplicationConfiguration><Role>arn:aws:iam::1:role/r</Role>{string.Concat(rules)}</ReplicationConfiguration>";

    /// <param name="parts">Further elements of the rule.</param>
    /// <param name="to">Its destination.</param>
    /// <param name="there">Further elements of its destination.</param>
    /// <param name="status">Its status.</param>
    public static string Rule(string parts = "", string to = Copies, string there = "", string status = "Enabled")
        => $"<Rule><Status>{status}</Status>{parts}<Destination><Bucket>{to}</Bucket>{there}</Destination></Rule>";

    public static string Status(string element, string status) => $"<{element}><Status>{status}</Status></{element}>";

    /// <summary>Adds a remote on which an account may use all buckets that begin with "copies".</summary>
    public static async Task AllowAsync(WireDoor gateway, string name = "dr", AccessKey? who = null, bool deletes = false)
    {
        var remote = new RemoteRow
        {
            Name = name,
            Address = "https://hidden.test",
            Region = WireDoor.Region,
            KeyId = "key",
            Allows = { new RemoteAllowance { Account = (who ?? WireDoor.Main).Account.Id, Pattern = "copies*" } },
            Deletes = deletes,
        };
        CommandResult result = await gateway.Store.ExecuteAsync(new Command { PutRemote = remote }, default);
        Assert.Equal((ResultCode.ResultOk, ""), (result.Code, result.Message));
    }
}
