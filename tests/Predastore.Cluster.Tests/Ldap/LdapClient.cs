using System.Net;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Amazon.Runtime;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Ldap;

/// <summary>The response to a sign-in.</summary>
internal sealed record SignIn(HttpStatusCode Status, XElement Body)
{
    public AWSCredentials Session
        => new SessionAWSCredentials(this["AccessKeyId"], this["SecretAccessKey"], this["SessionToken"]);

    public string this[string name] => Body.Descendants().SingleOrDefault(one => one.Name.LocalName == name)?.Value
        ?? throw new InvalidOperationException($"no {name} in {Body}");
}

/// <summary>What directory users and their administrator do with a server.</summary>
internal static class LdapClient
{
    public const int Refused = 6;
    public const string Bucket = "team";
    public const string Searches =
        $"--user-base {Slapd.People} --user-filter (uid=%s) --group-base {Slapd.Groups} --group-filter (member=%d)";

    public static async Task<SignIn> SignInAsync(
        this OneServer server, string user, string? password = null, params (string Name, string Value)[] more)
    {
        using HttpClient http = OneServer.Http();
        return await SignInAsync(http, server.Url, user, password, more);
    }

    public static async Task<SignIn> SignInAsync(
        HttpClient http, string url, string user, string? password = null, params (string Name, string Value)[] more)
    {
        (string, string)[] fields =
            [("Action", "AssumeRoleWithLDAPIdentity"), ("LDAPUsername", user), ("LDAPPassword", password ?? $"{user}-secret")];
        using var form = new FormUrlEncodedContent(fields.Concat(more).ToDictionary());
        using HttpResponseMessage response = await http.PostAsync(new Uri(url), form);
        return new SignIn(response.StatusCode, XElement.Parse(await response.Content.ReadAsStringAsync()));
    }

    public static async Task<AWSCredentials> AddKeyAsync(this OneServer server, string user)
    {
        JsonNode key = JsonNode.Parse(await server.TypeAsync($"admin key add --user {user} --json"))!["result"]!;
        return new BasicAWSCredentials((string)key["AccessKeyId"]!, (string)key["SecretAccessKey"]!);
    }

    public static async Task<bool> CanWriteAsync(this OneServer server, AWSCredentials credentials, string key = "k")
    {
        using AmazonS3Client root = server.Client();
        using var s3 = new AmazonS3Client(credentials, (AmazonS3Config)root.Config);
        return await IsAllowedAsync(s3.PutObjectAsync(new() { BucketName = Bucket, Key = key, ContentBody = "text" }));
    }

    public static async Task<bool> IsAllowedAsync(Task request)
    {
        try
        {
            await request;
            return true;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.Forbidden)
        {
            return false;
        }
    }

    public static void Remove(this Slapd slapd, string dn) => slapd.Modify($"dn: {dn}\nchangetype: delete");

    public static void Change(this Slapd slapd, string dn, string verb, string attribute, string value)
        => slapd.Modify($"dn: {dn}\nchangetype: modify\n{verb}: {attribute}\n{attribute}: {value}");

    public static void AddUser(this Slapd slapd, string dn, string login, string password)
        => slapd.Modify($"dn: {dn}\nobjectClass: inetOrgPerson\nuid: {login}\ncn: new\nsn: new\nuserPassword: {password}");
}
