<?xml version="1.0" encoding="UTF-8"?>
<!-- Converts the XML output of `clusterctl validate` (status.rng: validation) to one self-contained HTML page,
     without scripts, fonts or images. Hosts with the same finding are grouped. -->
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
  <xsl:output method="html" encoding="UTF-8" doctype-system="about:legacy-compat" indent="no"/>

  <!-- A line feed separates the parts of a key, because the text of a finding never contains one. -->
  <xsl:key name="alike" match="test" use="concat(../../@topic, '&#10;', @result, '&#10;', boolean(@host), '&#10;', @test,
                                                 '&#10;', @seen, '&#10;', @remedy)"/>
  <xsl:variable name="report" select="/clusterctl/validation"/>
  <xsl:variable name="topics" select="$report/topics/topic[tests/test]"/>
  <xsl:variable name="who">
    <xsl:choose>
      <xsl:when test="$report/@cluster">cluster <xsl:value-of select="$report/@cluster"/></xsl:when>
      <xsl:otherwise><xsl:call-template name="hosts"/></xsl:otherwise>
    </xsl:choose>
  </xsl:variable>

  <xsl:template match="/">
    <html lang="en">
      <head>
        <title><xsl:value-of select="concat($who, ': ')"/><xsl:call-template name="verdict"/></title>
        <meta name="viewport" content="width=device-width, initial-scale=1"/>
        <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"/>
        <style><xsl:call-template name="style"/></style>
      </head>
      <body>
        <header class="{$report/@verdict}">
          <p><xsl:value-of select="$who"/></p>
          <h1><xsl:call-template name="verdict"/></h1>
          <p class="counts">
            <xsl:if test="$report/@failures != 0"><b><xsl:value-of select="$report/@failures"/> failed</b> · </xsl:if>
            <xsl:if test="$report/@warnings != 0">
              <b><xsl:value-of select="$report/@warnings"/> warning<xsl:if test="$report/@warnings != 1">s</xsl:if></b> · </xsl:if>
            <xsl:value-of select="$report/@passed"/> passed</p>
        </header>
        <xsl:call-template name="problems">
          <xsl:with-param name="title">Failed</xsl:with-param>
          <xsl:with-param name="result">failed</xsl:with-param>
        </xsl:call-template>
        <xsl:call-template name="problems">
          <xsl:with-param name="title">Warnings</xsl:with-param>
          <xsl:with-param name="result">warning</xsl:with-param>
        </xsl:call-template>
        <xsl:call-template name="overview"/>
        <section>
          <h2>All tests</h2>
          <xsl:apply-templates select="$topics"/>
        </section>
        <footer>
          <p>clusterctl validate <xsl:call-template name="hosts"/>, clusterd <xsl:value-of select="$report/@version"/>,
            <xsl:value-of select="translate(substring($report/@time, 1, 16), 'T', ' ')"/> UTC</p>
        </footer>
      </body>
    </html>
  </xsl:template>

  <xsl:template name="hosts">
    <xsl:for-each select="$report/hosts/item">
      <xsl:if test="position() > 1">, </xsl:if>
      <xsl:value-of select="."/>
    </xsl:for-each>
  </xsl:template>

  <xsl:template name="verdict">
    <xsl:choose>
      <xsl:when test="$report/@verdict = 'failed' and $report/@cluster">needs attention</xsl:when>
      <xsl:when test="$report/@verdict = 'failed'">not ready for a cluster</xsl:when>
      <xsl:when test="$report/@cluster">healthy</xsl:when>
      <xsl:otherwise>ready for a cluster</xsl:otherwise>
    </xsl:choose>
    <xsl:if test="$report/@verdict = 'warning'">, with warnings</xsl:if>
  </xsl:template>

  <!-- The result's symbol (✗ ! ✓), with a label for screen readers. -->
  <xsl:template name="mark">
    <xsl:param name="result"/>
    <span class="mark {$result}" role="img" aria-label="{$result}" title="{$result}">
      <xsl:choose>
        <xsl:when test="$result = 'failed'">✗</xsl:when>
        <xsl:when test="$result = 'warning'">!</xsl:when>
        <xsl:otherwise>✓</xsl:otherwise>
      </xsl:choose>
    </span>
  </xsl:template>

  <!-- Lists the hosts that have the same finding as this test. -->
  <xsl:template name="of">
    <xsl:if test="@host">
      <xsl:for-each select="key('alike', concat(../../@topic, '&#10;', @result, '&#10;', true(), '&#10;', @test, '&#10;',
                                                @seen, '&#10;', @remedy))">
        <xsl:if test="position() > 1">, </xsl:if>
        <xsl:value-of select="@host"/>
      </xsl:for-each>
    </xsl:if>
  </xsl:template>

  <xsl:template name="problems">
    <xsl:param name="title"/>
    <xsl:param name="result"/>
    <xsl:variable name="tests" select="$topics/tests/test[@result = $result]"/>
    <xsl:if test="$tests">
      <section>
        <h2><xsl:value-of select="$title"/></h2>
        <ul class="problems">
          <xsl:for-each select="$tests[not(@host) or generate-id() = generate-id(key('alike', concat(../../@topic, '&#10;',
                                        @result, '&#10;', true(), '&#10;', @test, '&#10;', @seen, '&#10;', @remedy))[1])]">
            <li class="{$result}">
              <h3>
                <a href="#{../../@topic}"><xsl:value-of select="../../@title"/></a>
                <xsl:if test="@host"><xsl:call-template name="of"/>: </xsl:if>
                <xsl:value-of select="@title"/>
              </h3>
              <p><xsl:value-of select="@seen"/></p>
              <xsl:if test="@remedy"><p class="remedy"><b>What to do: </b><xsl:value-of select="@remedy"/></p></xsl:if>
            </li>
          </xsl:for-each>
        </ul>
      </section>
    </xsl:if>
  </xsl:template>

  <!-- A table of hosts and topics. The passed tests that apply to all hosts count for each host that answered. -->
  <xsl:template name="overview">
    <xsl:if test="count($report/hosts/item) > 1 and $report/@verdict != 'passed'">
      <section>
        <h2>Overview</h2>
        <div class="wide">
          <table class="overview">
            <thead>
              <tr>
                <td/>
                <xsl:for-each select="$topics">
                  <th scope="col"><a href="#{@topic}"><xsl:value-of select="@title"/></a></th>
                </xsl:for-each>
              </tr>
            </thead>
            <tbody>
              <!-- With more than 12 hosts, lists only those with problems. -->
              <xsl:for-each select="$report/hosts/item[count(../item) &lt;= 12 or
                                    . = $topics/tests/test[@result != 'passed']/@host]">
                <xsl:variable name="host" select="string(.)"/>
                <xsl:variable name="silent" select="$topics/tests/test[@test = 'answer' and @host = $host and
                                                    @result = 'failed']"/>
                <tr>
                  <th scope="row"><xsl:value-of select="$host"/></th>
                  <xsl:for-each select="$topics">
                    <td>
                      <xsl:call-template name="worst">
                        <xsl:with-param name="of" select="tests/test[@host = $host] | tests/test[not(@host) and
                                                          @result = 'passed' and not($silent)]"/>
                      </xsl:call-template>
                    </td>
                  </xsl:for-each>
                </tr>
              </xsl:for-each>
              <xsl:if test="$topics/tests/test[not(@host)]">
                <tr>
                  <th scope="row">all hosts</th>
                  <xsl:for-each select="$topics">
                    <td><xsl:call-template name="worst"><xsl:with-param name="of" select="tests/test[not(@host)]"/></xsl:call-template></td>
                  </xsl:for-each>
                </tr>
              </xsl:if>
            </tbody>
          </table>
        </div>
      </section>
    </xsl:if>
  </xsl:template>

  <xsl:template name="worst">
    <xsl:param name="of"/>
    <xsl:choose>
      <xsl:when test="$of[@result = 'failed']">
        <xsl:call-template name="mark"><xsl:with-param name="result">failed</xsl:with-param></xsl:call-template>
      </xsl:when>
      <xsl:when test="$of[@result = 'warning']">
        <xsl:call-template name="mark"><xsl:with-param name="result">warning</xsl:with-param></xsl:call-template>
      </xsl:when>
      <xsl:when test="$of">
        <xsl:call-template name="mark"><xsl:with-param name="result">passed</xsl:with-param></xsl:call-template>
      </xsl:when>
    </xsl:choose>
  </xsl:template>

  <xsl:template match="topic">
    <h3 id="{@topic}"><xsl:value-of select="@title"/></h3>
    <ul class="tests">
      <xsl:for-each select="tests/test[not(@host) or generate-id() = generate-id(key('alike', concat(../../@topic, '&#10;',
                                       @result, '&#10;', true(), '&#10;', @test, '&#10;', @seen, '&#10;', @remedy))[1])]">
        <li>
          <xsl:call-template name="mark"><xsl:with-param name="result" select="@result"/></xsl:call-template>
          <b><xsl:value-of select="@title"/></b>
          <span class="of"><xsl:call-template name="of"/></span>
          <span class="seen"><xsl:value-of select="@seen"/></span>
        </li>
      </xsl:for-each>
    </ul>
  </xsl:template>

  <xsl:template name="style">
:root { --page: #fff; --text: #1c2024; --soft: #5b646e; --line: #dde1e6; --card: #f6f7f9;
  --failed: #b3261e; --warning: #8a5a00; --passed: #1b7a3d; --on: #fff; }
@media screen { :root { color-scheme: light dark; } }
@media screen and (prefers-color-scheme: dark) {
  :root { --page: #14171a; --text: #e6e9ec; --soft: #9aa4ae; --line: #333a41; --card: #1e2226;
    --failed: #ff8a80; --warning: #f2bd4e; --passed: #6fd08c; --on: #14171a; } }
* { box-sizing: border-box; }
body { margin: 0 auto; padding: 1rem; max-width: 60rem; background: var(--page); color: var(--text);
  font: 1rem/1.5 system-ui, sans-serif; overflow-wrap: anywhere; }
h1, h2, h3, p, ul { margin: 0; padding: 0; }
h1 { font-size: 1.8rem; line-height: 1.25; }
h1::first-letter { text-transform: uppercase; }
h2 { font-size: 1.25rem; margin: 2rem 0 .75rem; }
h3 { font-size: 1rem; }
ul { list-style: none; }
header { padding: 1rem 1.25rem; border-radius: .5rem; background: var(--passed); color: var(--on);
  print-color-adjust: exact; -webkit-print-color-adjust: exact; }
header.failed { background: var(--failed); }
header.warning { background: var(--warning); }
.problems li { margin: .75rem 0; padding: .75rem 1rem; background: var(--card); border-left: .3rem solid var(--failed);
  border-radius: .25rem; break-inside: avoid; }
.problems li.warning { border-color: var(--warning); }
.problems a { float: right; margin-left: 1rem; color: var(--soft); font-weight: normal; text-decoration: none; }
.remedy { margin-top: .35rem; }
.mark { display: inline-block; width: 1.5em; text-align: center; font-weight: bold; color: var(--passed); }
.mark.failed { color: var(--failed); }
.mark.warning { color: var(--warning); }
.wide { overflow-x: auto; }
.overview { border-collapse: collapse; }
.overview th, .overview td { padding: .25rem .4rem; text-align: center; border-bottom: 1px solid var(--line); }
.overview tbody th { text-align: left; padding-left: 0; white-space: nowrap; }
.overview thead th { vertical-align: bottom; font-weight: normal; }
.overview thead a { writing-mode: vertical-rl; transform: rotate(180deg); white-space: nowrap; color: inherit;
  text-decoration: none; }
.overview thead a:hover { text-decoration: underline; }
@media (max-width: 45rem) { .overview td, .overview thead th { padding: .25rem 0; } .overview .mark { width: 1.3em; } }
.tests { margin: .25rem 0 1.25rem; }
.tests li { display: grid; grid-template-columns: 2rem 1fr; padding: .25rem 0; border-top: 1px solid var(--line);
  break-inside: avoid; }
.of, .seen { grid-column: 2; }
.of { color: var(--soft); }
.of:empty { display: none; }
@media (min-width: 45rem), print {
  .tests li { grid-template-columns: 2rem 11rem 12rem 1fr; column-gap: .5rem; }
  .of { grid-column: 3; }
  .seen { grid-column: 4; } }
footer { margin-top: 2rem; color: var(--soft); font-size: .875rem; }
@media print { :root { font-size: 10pt; } body { padding: 0; max-width: none; } h2, h3 { break-after: avoid; } }
@page { margin: 15mm; }
  </xsl:template>
</xsl:stylesheet>
