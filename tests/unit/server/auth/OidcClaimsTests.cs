using System.Security.Claims;
using Sched.Sdk;
using Sched.Server.Auth;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Which claims of an identity provider decide about roles and ownership.</summary>
public sealed class OidcClaimsTests
{
    [Fact]
    public void Jobs_belong_to_the_issuer_and_the_subject_and_not_to_the_name()
    {
        var anna = OwnerOf("https://a.example", "1", "anna");

        Assert.Equal(anna, OwnerOf("https://a.example", "1", "renamed"));
        Assert.NotEqual(anna, OwnerOf("https://a.example", "2", "anna"));
        Assert.NotEqual(anna, OwnerOf("https://b.example", "1", "anna"));
        Assert.NotEqual(anna, Principal.ComputeOwnerId("anna"));
    }

    [Fact]
    public void Stored_settings_with_an_editable_claim_grant_no_role() =>
        Assert.Throws<SchedException>(() => LogIn("preferred_username", "https://a.example", "1", "ops"));

    private static long OwnerOf(string issuer, string subject, string name)
    {
        var user = LogIn("groups", issuer, subject, name);
        return new Principal(new V1.Token { Name = user.Name, Subject = user.Subject }).OwnerId;
    }

    private static OidcUser LogIn(string roleClaim, string issuer, string subject, string name)
    {
        var rule = new V1.LoginRule { Value = "ops", Grants = { new V1.RoleBinding { Role = V1.Role.Submit } } };
        List<Claim> claims =
            [new("iss", issuer), new("sub", subject), new("preferred_username", name), new("groups", "ops")];
        return OidcClaims.MapToUser(new V1.OidcProvider { Claim = roleClaim, Rules = { rule } }, claims);
    }
}
