using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

/// <summary>A provider of the account with the client id "build", and a role that trusts it.</summary>
internal sealed record ProviderRole(IamDoor Door, string Provider, string Role)
{
    /// <param name="door">Where.</param>
    /// <param name="provider">Its server.</param>
    /// <param name="condition">Members of the trust policy's condition; IDP stands for the provider's name.</param>
    /// <param name="more">Further parameters of the provider.</param>
    public static async Task<ProviderRole> MakeAsync(
        IamDoor door, FakeProvider provider, string condition = "", params (string, string)[] more)
    {
        IamReply made = await door.DoneAsync(
            "CreateOpenIDConnectProvider", [("Url", provider.Issuer), ("ClientIDList.member.1", "build"), .. more]);
        string arn = made["OpenIDConnectProviderArn"];
        condition = condition.Length == 0 ? ""
            : $", \"Condition\": {{ {condition.Replace("IDP", provider.Name, StringComparison.Ordinal)} }}";
        string trust = $$"""
            {"Statement": {"Effect": "Allow", "Principal": {"Federated": "{{arn}}"},
             "Action": "sts:AssumeRoleWithWebIdentity" {{condition}} } }
            """;
        IamReply role = await door.DoneAsync(
            "CreateRole", ("RoleName", $"{Guid.NewGuid()}"), ("AssumeRolePolicyDocument", trust));
        return new ProviderRole(door, arn, role["Arn"]);
    }

    /// <summary>"session", or the code and message of the refusal.</summary>
    public async Task<string> AssumeAsync(string token)
    {
        IamReply reply = await Door.SendAsync(
            WireDoor.Main, "AssumeRoleWithWebIdentity", ("RoleArn", Role), ("RoleSessionName", "job"),
                ("WebIdentityToken", token));
        return reply["SessionToken"].Length > 0 ? "session" : $"{reply.Status} {reply["Code"]}: {reply["Message"]}";
    }
}
